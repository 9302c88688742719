using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.ApiServer.Access;

namespace Orchestrator.ApiServer.Aggregation;

/// <summary>
/// Tells an extension server who the caller is. HttpClient joins the values of a header with commas, which Go does not
/// split again. So each value has a header name of its own, and the servers learn all names from a ConfigMap.
/// </summary>
static class IdentityHeaders
{
    const string User = "X-Remote-User",
        Uid = "X-Remote-Uid";

    /// <summary>More than the 200 groups that identity providers put into a token.</summary>
    const int MaxGroups = 256;

    const int MaxExtraValues = 16;

    public static Dictionary<string, string> Settings() =>
        new()
        {
            ["requestheader-username-headers"] = Json([User]),
            ["requestheader-uid-headers"] = Json([Uid]),
            ["requestheader-group-headers"] = Json(Enumerable.Range(0, MaxGroups).Select(Group)),
            ["requestheader-extra-headers-prefix"] = Json(Enumerable.Range(0, MaxExtraValues).Select(ExtraPrefix)),
            ["requestheader-allowed-names"] = Json([FrontProxyCredential.ClientName]),
        };

    /// <summary>Replaces whatever identity the client has put into the request.</summary>
    /// <exception cref="ApiException">400: headers can't carry this identity exactly.</exception>
    public static HttpRequestMessage As(this HttpRequestMessage request, Caller caller)
    {
        foreach (var (name, _) in request.Headers.NonValidated.ToList())
        {
            if (
                name.StartsWith("X-Remote-", StringComparison.OrdinalIgnoreCase)
                || name.StartsWith("Impersonate-", StringComparison.OrdinalIgnoreCase)
            )
                request.Headers.Remove(name);
        }

        if (caller.Groups.Count > MaxGroups || caller.Extra.Values.Any(values => values.Length > MaxExtraValues))
            throw ApiException.BadRequest(
                $"an extension API server takes users with at most {MaxGroups} groups, and {MaxExtraValues} values of an extra"
            );
        Add(User, caller.Name);
        if (caller.Uid.Length > 0)
            Add(Uid, caller.Uid);
        foreach (var (i, group) in caller.Groups.Index())
            Add(Group(i), group);
        foreach (var (key, values) in caller.Extra)
        {
            foreach (var (i, value) in values.Index())
                Add(ExtraPrefix(i) + Uri.EscapeDataString(key), value);
        }

        return request;

        // The receiver trims values, which could make another name of one.
        void Add(string name, string value)
        {
            if (
                value.Any(char.IsControl)
                || value != value.Trim()
                || !request.Headers.TryAddWithoutValidation(name, value)
            )
                throw ApiException.BadRequest($"the user's {name} cannot be sent in an HTTP header");
        }
    }

    static string Group(int index) => $"X-Remote-Group{index:#}";

    static string ExtraPrefix(int index) => $"X-Remote-Extra{index:#}-";

    static string Json(IEnumerable<string> names) => names.ToJsonStrings().ToJsonString();
}
