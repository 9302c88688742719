using System.Text.RegularExpressions;
using Orchestrator.Reconcile.Certificates;

namespace Orchestrator.ControlPlane.Acme;

/// <summary>Finds the cause of a failure in lego's log, and removes credentials, which some providers put into URLs.</summary>
sealed partial class LegoOutput(DnsProvider provider, IReadOnlyDictionary<string, string> variables)
{
    const int MaxLines = 3,
        MaxLineLength = 400;

    const string Upstream = "install the latest lego 4 from https://github.com/go-acme/lego/releases on every server";

    readonly string[] _secrets =
    [
        .. variables
            .Where(each => provider.IsSecret(each.Key))
            .SelectMany(each => new[] { each.Value, Uri.EscapeDataString(each.Value) })
            .OrderByDescending(each => each.Length),
    ];

    /// <summary>The lines of the last entry that is an error.</summary>
    readonly List<string> _error = [];
    readonly List<string> _cleanupFailures = [];
    readonly Lock _lock = new();

    public string? LastLine { get; private set; }

    /// <summary>lego also tries to remove the records that it failed to publish.</summary>
    public IReadOnlyList<string> CleanupFailures =>
        _error.Exists(each => Has(each, "error presenting token")) ? [] : _cleanupFailures;

    public string? Cause =>
        string.Join("; ", _error) switch
        {
            "" => null,
            // Debian's build leaves out some providers, although its dnshelp lists them.
            var text when Has(text, "unrecognized DNS provider") => $"{text}; this build lacks it: {Upstream}",
            var text when Has(text, "credentials information are missing") => $"{text}; it is too old: {Upstream}",
            var text when Has(text, "flag provided but not defined") => $"this version is not supported; {Upstream}",
            var text => text,
        };

    public async Task ReadAsync(StreamReader output)
    {
        while (await output.ReadLineAsync() is { } line)
            Add(line);
    }

    public void Add(string line)
    {
        var time = Timestamp().Match(line);
        var text = _secrets.Aggregate(line[time.Length..], (rest, secret) => rest.Replace(secret, "***"));
        text = string.Concat(text.Where(each => !char.IsControl(each)).Take(MaxLineLength)).Trim();
        lock (_lock)
        {
            if (time.Success)
                _error.Clear();
            if (text is "" or "Could not obtain certificates:" or "error: one or more domains had a problem:")
                return;
            LastLine = text;
            if (Has(text, "cleaning up failed") && _cleanupFailures.Count < MaxLines)
                _cleanupFailures.Add(text);
            if (!Has(text, "[INFO]") && !Has(text, "[WARN]") && _error.Count < MaxLines)
                _error.Add(text);
        }
    }

    static bool Has(string text, string part) => text.Contains(part, StringComparison.Ordinal);

    [GeneratedRegex(@"^[0-9/]{10} [0-9:]{8} ")]
    private static partial Regex Timestamp();
}
