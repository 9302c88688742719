using System.Globalization;
using Orchestrator.Compose.Files;
using Orchestrator.Compose.Syntax;
using Orchestrator.Manifests.Checking;
using Orchestrator.Manifests.Text;
using static Orchestrator.Compose.Syntax.Nodes;

namespace Orchestrator.Compose.Loading;

/// <summary>Checks a value, and returns it in its long syntax; null after an error.</summary>
delegate Node? Shape(Node node, ShapeScope scope);

/// <param name="Directory">What relative paths start from.</param>
sealed record ShapeScope(
    string Path,
    string Directory,
    ProjectFiles Files,
    Diagnostics Diagnostics,
    ProjectLimits Limits
)
{
    public ShapeScope At(string key) => this with { Path = Below(Path, key) };

    public Node? Fail(Node node, string message)
    {
        Diagnostics.Error(node.Place, Path, message);
        return null;
    }

    public Node? Expected(Node node, string what) => Fail(node, $"expected {what}, found {node.Described}");
}

/// <summary>The types that the schema is made of. Any of them may be written as a string, for interpolation.</summary>
static class Shapes
{
    public static Node? Any(Node node, ShapeScope scope) => node;

    /// <summary>A number or boolean becomes the text of its value, as in Compose: 1.50 is 1.5, and 010 is 8.</summary>
    public static Node? String(Node node, ShapeScope scope) =>
        node is not ScalarNode { Kind: not ScalarKind.Null } scalar ? scope.Expected(node, "a string")
        : scalar.Text.Contains('\0', StringComparison.Ordinal) ? scope.Fail(node, "has a NUL character")
        : Scalar(
            node.Place,
            scalar.Kind switch
            {
                ScalarKind.Integer => $"{Scalars.WholeNumberOf(scalar)}",
                ScalarKind.Float => FloatText(Scalars.FloatOf(scalar.Text) ?? 0),
                _ when scalar is { Kind: ScalarKind.Boolean, Text: "True" or "TRUE" or "False" or "FALSE" } =>
                    scalar.Text.ToLowerInvariant(),
                _ => scalar.Text,
            }
        );

    /// <summary>For what only looks like a number, such as the image tag in <c>redis:7.0</c> or a version.</summary>
    public static Node? Verbatim(Node node, ShapeScope scope) =>
        String(node, scope) is null ? null : Scalar(node.Place, node.Text()!); // String has checked it

    public static Node? Boolean(Node node, ShapeScope scope) =>
        node.Text() is { } text && Scalars.KindOf(text) == ScalarKind.Boolean
            ? Scalar(node.Place, Scalars.BooleanOf(text))
            : scope.Expected(node, "true or false");

    public static Node? Integer(Node node, ShapeScope scope) =>
        node is ScalarNode scalar
        && Scalars.WholeNumberOf(scalar with { Kind = Scalars.KindOf(scalar.Text) })
            is { } number
                and >= int.MinValue
                and <= int.MaxValue
            ? Scalar(node.Place, number)
            : scope.Expected(node, "a whole number");

    public static Node? Count(Node node, ShapeScope scope) =>
        Integer(node, scope) is var number && number.Text() is ['-', ..]
            ? scope.Fail(node, "must not be negative")
            : number;

    public static Node? Number(Node node, ShapeScope scope) =>
        node.Text() is { } text && Scalars.FloatOf(text) is { } number and >= 0 and < 1e9
            ? new ScalarNode(node.Place, number.ToString(CultureInfo.InvariantCulture), ScalarKind.Float)
            : scope.Expected(node, "a number that is not negative");

    public static Node? Bytes(Node node, ShapeScope scope) =>
        node.Text() is { } text && Units.Bytes(text) is { } bytes
            ? Scalar(node.Place, $"{bytes}")
            : scope.Expected(node, "a size such as 512m or 2g");

    public static Node? Duration(Node node, ShapeScope scope) =>
        node.Text() is { } text && Units.Seconds(text) is { } seconds
            ? Scalar(node.Place, Units.DurationText(seconds))
            : scope.Expected(node, "a duration such as 30s or 1m30s");

    /// <summary>A string is octal, and a number is what YAML makes of it. Both come out as octal.</summary>
    public static Node? FileMode(Node node, ShapeScope scope)
    {
        var octal = node is ScalarNode { Kind: ScalarKind.Text } text
            ? Scalar(node.Place, $"0o{text.Text.Replace("0o", "", StringComparison.Ordinal)}")
            : node;
        return
            octal is ScalarNode scalar
            && Scalars.WholeNumberOf(scalar with { Kind = ScalarKind.Integer }) is { } mode and >= 0 and <= 0xFFF
            ? Scalar(node.Place, $"0{Convert.ToString(mode, 8)}")
            : scope.Expected(node, "a file mode such as 0440");
    }

    public static Node? LocalPath(Node node, ShapeScope scope) =>
        Verbatim(node, scope).Text() is { } path
            ? Scalar(node.Place, scope.Files.Absolute(path, scope.Directory))
            : null;

    public static Shape OneOf(params string[] words) =>
        (node, scope) =>
            words.Contains(node.Text())
                ? Verbatim(node, scope)
                : scope.Expected(node, $"one of {string.Join(", ", words)}");

    public static Shape List(Shape item) =>
        (node, scope) =>
            node is SequenceNode
                ? node.Map((index, each) => Apply(item, each, scope.At(index)))
                : scope.Expected(node, "a list");

    public static Shape OneOrList(Shape item) =>
        (node, scope) =>
            List(item)(node is ScalarNode ? new SequenceNode(node.Place, [node with { Tag = null }]) : node, scope);

    /// <summary>A mapping whose keys the user chooses.</summary>
    public static Shape Dictionary(Shape value) =>
        (node, scope) =>
            node is MappingNode
                ? node.Map((key, each) => Apply(value, each, scope.At(key)))
                : scope.Expected(node, "a mapping");

    /// <summary>A mapping with these keys and any that start with <c>x-</c>. A key without a value is left out.</summary>
    public static Shape Object(params (string Keys, Shape Shape)[] fields)
    {
        var shapes = fields.SelectMany(field => field.Keys.Split(' ').Select(key => (key, field.Shape))).ToDictionary();
        return (node, scope) =>
        {
            if (node.IsNull())
                return Mapping(node.Place);
            if (node is not MappingNode)
                return scope.Expected(node, "a mapping");
            foreach (
                var entry in node.Entries()
                    .Where(entry =>
                        !shapes.ContainsKey(entry.Key) && !entry.Key.StartsWith("x-", StringComparison.Ordinal)
                    )
            )
            {
                var hint =
                    !scope.Diagnostics.IsFull && Spelling.Nearest(entry.Key, shapes.Keys) is { } near
                        ? $"; did you mean {near}?"
                        : "";
                scope.Diagnostics.Error(entry.Place, scope.At(entry.Key).Path, $"unknown key{hint}");
            }

            return node.Map(
                (key, value) =>
                    !shapes.TryGetValue(key, out var shape) ? null
                    : value.IsNull() && key is "command" or "entrypoint" ? value with { Tag = Merging.Reset }
                    : value.IsNull() && value.Tag != Merging.Reset ? null
                    : Apply(shape, value, scope.At(key))
            );
        };
    }

    /// <summary>A string stands for a mapping with only this key.</summary>
    public static Shape ShortFor(string key, Shape full) =>
        (node, scope) => full(node.Text() is null ? node : Mapping(node.Place, (key, node with { Tag = null })), scope);

    public static Shape Required(string key, Shape shape) =>
        (node, scope) =>
            shape(node, scope) is not { } read ? null
            : read.Get(key) is not null ? read
            : scope.Diagnostics.HasErrorAt(scope.At(key).Path) ? null
            : scope.Fail(node, $"needs {key}");

    /// <summary>A mapping, or a list of <c>KEY=VALUE</c> and <c>KEY</c>, whose value is null.</summary>
    public static Node? Pairs(Node node, ShapeScope scope)
    {
        if (node is not SequenceNode)
            return Dictionary((value, at) => value.IsNull() ? value : String(value, at))(node, scope);
        OrderedDictionary<string, MappingEntry> entries = [];
        foreach (var item in List(Verbatim)(node, scope).Items().Where(item => item.Text() is [_, ..]))
        {
            var parts = item.Text()!.Split('=', 2); // filtered above
            entries[parts[0]] = new(
                item.Place,
                parts[0],
                parts is [_, var value] ? Scalar(item.Place, value) : Null(item.Place)
            );
        }

        return new MappingNode(node.Place, [.. entries.Values]);
    }

    /// <summary>A mapping, or a list of its keys.</summary>
    public static Shape Names(Shape value) =>
        (node, scope) => Dictionary(value)(node is SequenceNode ? Pairs(node, scope)! : node, scope); // a list always has pairs

    /// <summary>Keeps the tags that merging needs.</summary>
    static Node? Apply(Shape shape, Node node, ShapeScope scope) =>
        node.Tag == Merging.Reset ? Null(node.Place) with { Tag = Merging.Reset }
        : shape(node, scope) is { } read ? read with { Tag = node.Tag == Merging.Override ? node.Tag : null }
        : null;

    /// <summary>As Go prints it, with an exponent from a million on and below 1e-4.</summary>
    static string FloatText(double number) =>
        number.ToString(
            number != 0 && Math.Abs(number) is >= 1e6 or < 1e-4 ? "0.################e+00" : "0.####################",
            CultureInfo.InvariantCulture
        );
}
