using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Orchestrator.Model.Values;

namespace Orchestrator.Reconcile.Certificates;

/// <summary>Reads an object that no schema has checked, and collects its invalid and unread fields.</summary>
sealed partial class SpecReader(JsonElement? json, string path, List<(string Path, ErrorMessage Message)> problems)
{
    /// <summary>Let's Encrypt allows 100 names; charts list a few for each replica.</summary>
    const int MaxItems = 500;

    const int MaxTextLength = 1024;

    readonly HashSet<string> _read = [];
    readonly List<SpecReader> _children = [];

    public bool Exists => json is not null;

    public IEnumerable<string> Unread =>
        Fields.Except(_read).Select(name => $"{path}.{name}").Concat(_children.SelectMany(each => each.Unread));

    IEnumerable<string> Fields =>
        json is { ValueKind: JsonValueKind.Object } map ? map.EnumerateObject().Select(each => each.Name) : [];

    public static bool IsObjectName(string text) => text.Length <= 253 && Subdomain().IsMatch(text);

    public void Require(bool holds, string name, ErrorMessage message)
    {
        if (!holds)
            problems.Add(($"{path}.{name}", message));
    }

    /// <summary>For settings of which none may be ignored.</summary>
    public void RejectUnread() =>
        problems.AddRange(Unread.Select(each => (each, (ErrorMessage)"is not supported by the built-in controller")));

    /// <summary>Takes the field as read, with all that it contains.</summary>
    public bool Has(string name) => Take(name) is { } value && value.GetRawText() is not ("[]" or "{}");

    public SpecReader Object(string name) => Child(Take(name, "an object", JsonValueKind.Object), name);

    public SpecReader[] Objects(string name) => [.. Items(name).Select((item, i) => Child(item, $"{name}[{i}]"))];

    public bool Flag(string name) =>
        Take(name, "true or false", JsonValueKind.True, JsonValueKind.False)?.GetBoolean() ?? false;

    /// <summary>Zero if it is absent.</summary>
    public int Number(string name)
    {
        var number = 0;
        Require(
            Take(name, "an integer", JsonValueKind.Number)?.TryGetInt32(out number) != false,
            name,
            "must be an integer"
        );
        return number;
    }

    public string Text(string name)
    {
        var text = Take(name, "a string", JsonValueKind.String)?.GetString() ?? "";
        Require(text.Length <= MaxTextLength, name, $"must have at most {MaxTextLength} characters");
        return text.Length <= MaxTextLength ? text : "";
    }

    public string ObjectName(string name)
    {
        var text = Text(name);
        Require(IsObjectName(text), name, text.Length == 0 ? ErrorMessage.Required : "must be a lower-case DNS name");
        return text;
    }

    /// <summary>The first choice is the default.</summary>
    public string OneOf(string name, params string[] choices)
    {
        var text = Text(name);
        Require(
            text.Length == 0 || choices.Contains(text),
            name,
            $"must be one of {string.Join(", ", choices.Except([""]))}"
        );
        return choices.Contains(text) ? text : choices[0];
    }

    public string[] Texts(string name, string what = "a string", Func<string, bool>? isValid = null)
    {
        List<string> texts = [];
        foreach (var (i, item) in Items(name).Index())
        {
            if (
                item.ValueKind == JsonValueKind.String
                && $"{item}" is { Length: <= MaxTextLength } text
                && isValid?.Invoke(text) != false
            )
                texts.Add(text);
            else
                Require(false, $"{name}[{i}]", $"must be {what}");
        }

        return [.. texts];
    }

    public Dictionary<string, string> Map(string name)
    {
        var map = Object(name);
        Require(map.Fields.Count() <= MaxItems, name, $"must have at most {MaxItems} entries");
        return map
            .Fields.Distinct()
            .Take(MaxItems)
            .ToDictionary(key => key, key => $"{map.Take(key, "a string", JsonValueKind.String)}");
    }

    /// <summary>In Go's syntax, which ends at 292 years.</summary>
    public TimeSpan? Duration(string name, TimeSpan minimum)
    {
        if (Text(name) is not { Length: > 0 } text)
            return null;
        var parts = GoDuration().Match(text).Groups;
        var seconds = parts["count"]
            .Captures.Zip(parts["unit"].Captures, (count, unit) => double.Parse(
                    count.Value,
                    CultureInfo.InvariantCulture
                )
                * unit.Value switch
                {
                    "h" => 3600,
                    "m" => 60,
                    "s" => 1,
                    _ => 0.001,
                })
            .Sum();
        var isValid = seconds >= minimum.TotalSeconds && seconds <= long.MaxValue / 1e9;
        Require(isValid, name, $"must be a duration such as 2160h, of at least {minimum.TotalMinutes}m");
        return isValid ? TimeSpan.FromSeconds((long)seconds) : null;
    }

    [GeneratedRegex(@"^((?<count>[0-9]+(\.[0-9]+)?)(?<unit>ms|h|m|s))+\z")]
    private static partial Regex GoDuration();

    [GeneratedRegex(@"^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\z")]
    private static partial Regex Subdomain();

    IEnumerable<JsonElement> Items(string name)
    {
        var list = Take(name, "a list", JsonValueKind.Array);
        Require((list?.GetArrayLength() ?? 0) <= MaxItems, name, $"must have at most {MaxItems} items");
        return list.Items().Take(MaxItems);
    }

    SpecReader Child(JsonElement? value, string name)
    {
        _children.Add(new(value, $"{path}.{name}", problems));
        return _children[^1];
    }

    JsonElement? Take(string name)
    {
        _read.Add(name);
        return json?.Field(name) is { ValueKind: not JsonValueKind.Null } value ? value : null;
    }

    JsonElement? Take(string name, string what, params JsonValueKind[] kinds)
    {
        if (Take(name) is not { } value)
            return null;
        Require(kinds.Contains(value.ValueKind), name, $"must be {what}");
        return kinds.Contains(value.ValueKind) ? value : null;
    }
}
