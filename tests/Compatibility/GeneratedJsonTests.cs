using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Orchestrator.Compatibility;

public sealed class GeneratedJsonTests
{
    static readonly Assembly[] Server =
    [
        typeof(ApiServer.Access.Caller).Assembly,
        typeof(ServerCore.ControlPlaneOptions).Assembly,
        typeof(ControlPlane.ControlPlaneHosting).Assembly,
        typeof(Diagnosis.Alerts.Alert).Assembly,
    ];

    /// <summary>
    /// Generated code assigns every init-only property, so one that an earlier release did not store would lose its
    /// initializer. Write <c>init =&gt; field = value ?? []</c>.
    /// </summary>
    [Fact]
    public void An_absent_field_keeps_its_initial_value()
    {
        var types = (
            from context in Server.SelectMany(each => each.GetTypes())
            where context.IsSubclassOf(typeof(JsonSerializerContext))
            let instance = context.GetProperty("Default")!.GetValue(null)
            from property in context.GetProperties()
            where property.PropertyType.IsSubclassOf(typeof(JsonTypeInfo))
            select (JsonTypeInfo)property.GetValue(instance)!
        ).Where(type => type is { Kind: JsonTypeInfoKind.Object, Type.IsAbstract: false });

        Assert.Contains(types, each => each.Type == typeof(Diagnosis.Alerts.Receiver));
        Assert.Empty(string.Join(", ", types.SelectMany(Differences)));
    }

    static IEnumerable<string> Differences(JsonTypeInfo type)
    {
        var generated = Empty(type, type.Options.TypeInfoResolver!);
        var reflected = Empty(type, new DefaultJsonTypeInfoResolver());
        return from property in type.Properties
            where property.AssociatedParameter is { IsMemberInitializer: true }
            let zero = property.PropertyType.IsValueType ? Activator.CreateInstance(property.PropertyType) : null
            where IsSame(property.Get?.Invoke(generated), zero) && !IsSame(property.Get?.Invoke(reflected), zero)
            select $"{type.Type.Name}.{property.Name}";
    }

    static bool IsSame(object? value, object? zero) => zero is null ? value is null : zero.Equals(value);

    static object Empty(JsonTypeInfo type, IJsonTypeInfoResolver resolver)
    {
        JsonSerializerOptions options = new(type.Options)
        {
            TypeInfoResolver = resolver.WithAddedModifier(each =>
            {
                foreach (var property in each.Properties)
                    property.IsRequired = false;
            }),
        };
        return JsonSerializer.Deserialize("{}", options.GetTypeInfo(type.Type))!;
    }
}
