using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Reflection;
using System.Xml.Linq;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orchestrator.ControlPlane.Nodes.Silo;
using Orchestrator.Testing;
using Orleans.Serialization.Configuration;
using Orleans.Serialization.Invocation;
using Orleans.Serialization.Serializers;

namespace Orchestrator.ControlPlane.Tests.Nodes;

/// <summary>
/// Orleans closes its generic codecs at run time, so the native compiler must be told of each. Some messages are sent
/// only when a silo fails, so the list is derived from Orleans' manifest and not recorded from a run.
/// </summary>
public sealed class NativeCodecTests
{
    /// <summary>What a field of an interface type can hold.</summary>
    static readonly Type[] Collections =
    [
        typeof(List<>),
        typeof(HashSet<>),
        typeof(FrozenSet<>),
        typeof(ImmutableArray<>),
        typeof(ImmutableList<>),
        typeof(ImmutableHashSet<>),
        typeof(Dictionary<,>),
        typeof(FrozenDictionary<,>),
        typeof(ImmutableDictionary<,>),
    ];

    readonly HashSet<Type> _seen = [];
    readonly Queue<Type> _pending = [];

    [Fact]
    public void The_native_server_has_every_codec_that_Orleans_can_ask_for()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { DisableDefaults = true });
        builder.UseOrleans(silo => silo.UseLocalhostClustering());
        CodecServices.AddTo(builder.Services, Add);
        using var host = builder.Build();
        var manifest = host.Services.GetRequiredService<IOptions<TypeManifestOptions>>().Value;
        var codecs = host.Services.GetRequiredService<CodecProvider>();

        foreach (var type in manifest.Serializers.Concat(manifest.Copiers).Where(each => !each.IsGenericType))
            Array.ForEach(type.GetInterfaces(), Add);
        var interfaces = manifest.Interfaces.SelectMany(each => each.GetInterfaces().Append(each));
        foreach (var method in interfaces.SelectMany(each => each.GetMethods()))
        {
            Array.ForEach(method.GetParameters(), each => Add(each.ParameterType));
            if (method.ReturnType is { GenericTypeArguments: [var result], ContainsGenericParameters: false })
                Add(typeof(Response<>).MakeGenericType(result));
        }

        while (_pending.TryDequeue(out var type))
        {
            Visit(codecs.TryGetCodec(type));
            Visit(codecs.TryGetDeepCopier(type));
        }

        // Orleans inspects each of its codecs at its start, and nothing else keeps the longest tuple.
        var list = Directives(_seen.Where(IsClosedOrleansType).Append(typeof(ValueTuple<,,,,,,,>)));
        var path = RepoRoot.Below("src", "ControlPlane", "Nodes", "Silo", "codecs.rd.xml");
        if (Environment.GetEnvironmentVariable("ORCH_GOLDEN") is not null)
            File.WriteAllText(path, list);
        Assert.Equal(File.ReadAllText(path), list);
    }

    static string Directives(IEnumerable<Type> types) =>
        new XDocument(
            new XComment(" Written by NativeCodecTests, with the option golden of test.sh. "),
            new XElement(
                "Directives",
                new XElement(
                    "Application",
                    from type in types
                    orderby NameOf(type)
                    group type by type.Assembly.GetName().Name into assembly
                    select new XElement("Assembly", new XAttribute("Name", assembly.Key), assembly.Select(Directive))
                )
            )
        ) + "\n";

    static bool IsClosedOrleansType(Type type) =>
        type is { IsConstructedGenericType: true, IsInterface: false }
        && type.Namespace?.StartsWith("Orleans", StringComparison.Ordinal) == true;

    static XElement Directive(Type type) =>
        new("Type", new XAttribute("Name", NameOf(type)), new XAttribute("Dynamic", "Required All"));

    // Without the versions of assemblies.
    static string NameOf(Type type) =>
        type.IsArray ? $"{NameOf(type.GetElementType()!)}[]"
        : type.IsConstructedGenericType
            ? $"{type.GetGenericTypeDefinition().FullName}[{string.Join(',', type.GenericTypeArguments.Select(Argument))}]"
        : $"{type.FullName}";

    static string Argument(Type type) => $"[{NameOf(type)},{type.Assembly.GetName().Name}]";

    void Visit(object? codec)
    {
        if (codec is not null)
            Add(codec.GetType());
    }

    void Add(Type type)
    {
        if (type.ContainsGenericParameters || type.IsByRef || type.IsByRefLike || !_seen.Add(type))
            return;
        Array.ForEach(type.IsArray ? [type.GetElementType()!] : type.GenericTypeArguments, Add);
        if (IsSerializer(type))
            return;
        _pending.Enqueue(type);
        if (!type.IsInterface || type.GenericTypeArguments is not [_, ..] arguments)
            return;
        var candidates = Collections
            .Where(each => each.GetTypeInfo().GenericTypeParameters.Length == arguments.Length)
            .Select(each => each.MakeGenericType(arguments))
            .Append(arguments[0].MakeArrayType());
        foreach (var collection in candidates.Where(type.IsAssignableFrom))
            Add(collection);
    }

    // A codec is not itself sent.
    static bool IsSerializer(Type type) =>
        type.GetInterfaces()
            .Append(type)
            .Any(each =>
                each.IsInterface
                && each.Namespace
                    is "Orleans.Serialization.Codecs"
                        or "Orleans.Serialization.Cloning"
                        or "Orleans.Serialization.Serializers"
                        or "Orleans.Serialization.Activators"
            );
}
