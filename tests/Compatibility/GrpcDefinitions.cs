using System.Reflection;
using Google.Protobuf.Reflection;

namespace Orchestrator.Compatibility;

/// <summary>The gRPC definitions of an assembly, one per line, so that two versions compare as sets.</summary>
static class GrpcDefinitions
{
    public static IEnumerable<string> In(Assembly contracts) =>
        contracts
            .GetExportedTypes()
            .Select(type => type.GetProperty("Descriptor", BindingFlags.Public | BindingFlags.Static))
            .Where(property => property?.PropertyType == typeof(FileDescriptor))
            .Select(property => (FileDescriptor)property!.GetValue(null)!)
            .OrderBy(file => file.Name, StringComparer.Ordinal)
            .SelectMany(Lines);

    static IEnumerable<string> Lines(FileDescriptor file) =>
        [
            .. file.Services.SelectMany(Lines),
            .. file.MessageTypes.SelectMany(Lines),
            .. file.EnumTypes.SelectMany(Lines),
        ];

    static IEnumerable<string> Lines(ServiceDescriptor service) =>
        service.Methods.Select(Line).Prepend($"service {service.FullName}");

    static IEnumerable<string> Lines(MessageDescriptor message) =>
        [
            $"message {message.FullName}",
            .. message.Fields.InFieldNumberOrder().Select(Line),
            .. message.NestedTypes.SelectMany(Lines),
            .. message.EnumTypes.SelectMany(Lines),
        ];

    static IEnumerable<string> Lines(EnumDescriptor type) =>
        type.Values.Select(value => $"enum {type.FullName}.{value.Name} = {value.Number}");

    static string Line(MethodDescriptor method)
    {
        var request = (method.IsClientStreaming ? "stream " : "") + method.InputType.FullName;
        var response = (method.IsServerStreaming ? "stream " : "") + method.OutputType.FullName;
        return $"rpc {method.FullName}({request}) returns ({response})";
    }

    static string Line(FieldDescriptor field)
    {
        var type = field.FieldType switch
        {
            FieldType.Message => field.MessageType.FullName,
            FieldType.Enum => field.EnumType.FullName,
            var scalar => scalar.ToString().ToLowerInvariant(),
        };
        var label = field switch
        {
            { IsRepeated: true } => "repeated ",
            { RealContainingOneof: { } oneof } => $"oneof {oneof.Name} ",
            { ContainingOneof: not null } => "optional ",
            _ => "",
        };
        return $"field {field.FullName} = {field.FieldNumber}: {label}{type}";
    }
}
