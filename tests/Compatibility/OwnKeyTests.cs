using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using System.Text.RegularExpressions;
using Orchestrator.Manifests.Keys;

namespace Orchestrator.Compatibility;

/// <summary>The registry of annotations and labels has the keys that the code uses, and no others.</summary>
public sealed partial class OwnKeyTests
{
    /// <summary>Names that look like keys, but are in no object's metadata.</summary>
    static readonly string[] OtherNames =
    [
        "storage.orchestrator/v1",
        .. Bare("local", "replicated", "sized"), // provisioners
        .. Bare("ingress", "registry", "alert-receiver", "release", "self-test-failed"), // a controller, a token issuer, Secret types, a taint
        .. Bare("build", "command", "digest", "operation", "receiver", "silence"), // in audit events
        .. Bare("container", "id", "image", "managed", "pod"), // for container runtimes
    ];

    static readonly HashSet<string> Registered =
    [
        .. OwnKeys.Domains.SelectMany(domain => domain.Keys.Select(key => $"{domain.Name}/{key.Name}")),
    ];

    [Fact]
    public void The_registry_has_exactly_the_keys_of_the_code()
    {
        var used = Directory
            .EnumerateFiles(AppContext.BaseDirectory, "*.dll")
            .Where(file => Product().IsMatch(Path.GetFileName(file)))
            .SelectMany(StringsOf)
            .SelectMany(KeysIn)
            .ToHashSet();

        Assert.Empty(used.Except(OtherNames).Except(Registered).Select(key => $"{key} is not in OwnKeys").ToList());
        Assert.Empty(Registered.Concat(OtherNames).Except(used).Select(key => $"no code uses {key}").ToList());
    }

    [Fact]
    public void No_key_is_registered_twice() =>
        Assert.Equal(OwnKeys.Domains.Sum(domain => domain.Keys.Count), Registered.Count);

    static IEnumerable<string> Bare(params string[] names) => names.Select(name => $"orchestrator/{name}");

    // A prefix alone is no key, unless its domain takes every name.
    static IEnumerable<string> KeysIn(string text) =>
        from match in Key().Matches(text)
        let wildcard = $"{match.Groups["domain"].Value}/{OwnKey.AnyName}"
        where Registered.Contains(wildcard) || match.Groups["name"].Success
        select Registered.Contains(wildcard) ? wildcard : match.Value;

    /// <summary>The literals and constants of an assembly, in which the compiler has joined each prefix and name.</summary>
    static List<string> StringsOf(string assembly)
    {
        using var file = new PEReader(File.OpenRead(assembly));
        var metadata = file.GetMetadataReader();
        List<string> strings = [];
        for (var at = MetadataTokens.UserStringHandle(1); !at.IsNil; at = metadata.GetNextHandle(at))
            strings.Add(metadata.GetUserString(at));
        for (var row = 1; row <= metadata.GetTableRowCount(TableIndex.Constant); row++)
        {
            var constant = metadata.GetConstant(MetadataTokens.ConstantHandle(row));
            var value = metadata.GetBlobReader(constant.Value);
            if (constant.TypeCode == ConstantTypeCode.String)
                strings.Add(value.ReadUTF16(value.Length));
        }

        return strings;
    }

    [GeneratedRegex(@"^(Orchestrator\.(?!Testing).+|orchd?)\.dll$")]
    private static partial Regex Product();

    [GeneratedRegex(@"(?<domain>((?!annotations\.|labels\.)\b[a-z]+\.){0,2}\borchestrator)/(?<name>[a-z0-9-]+)?")]
    private static partial Regex Key();
}
