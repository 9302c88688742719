using System.Buffers.Text;
using System.Globalization;
using System.Text;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Selectors;
using Orchestrator.ApiServer.Documents;
using Orchestrator.Model.State;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Rest;

/// <summary>The query parameters that get, list, watch and deletecollection share.</summary>
static class ListOptions
{
    public const string NotOlderThan = "NotOlderThan";

    public static ObjectFilter Filter(this RestRequest request)
    {
        var labels = LabelQuery.Parse(request.Query("labelSelector"));
        var fields = request.Query("fieldSelector");
        if (request.Name.Length > 0) // the old form of a watch of one object
            fields = $"metadata.name={request.Name}{(fields.Length == 0 ? "" : $",{fields}")}";
        return new ObjectFilter(
            request.Codec,
            request.Namespace,
            labels.IsEmpty ? null : labels.Matches,
            FieldSelector.Parse(fields, request.Kind)
        );
    }

    /// <summary>Null if none is given. Revision 0 with index 0 is "any".</summary>
    public static ResourceVersion? Version(this RestRequest request) =>
        request.Query("resourceVersion") is not { Length: > 0 } text
            ? null
            : ResourceVersion.Parse(text)
                ?? throw Invalid("resourceVersion", $"Invalid value: \"{text}\": is not a resource version");

    /// <summary>A state that is at least as new as the request asks. Only one without a version needs the leader.</summary>
    /// <exception cref="FutureRevisionException">The version is newer than the cluster.</exception>
    public static async Task<ClusterState> ReadAsync(this RestRequest request, ClusterStore store)
    {
        var version = request.Version();
        if (store.Current is { Revision: > 0 } known && known.Revision >= version?.Revision)
            return known;
        var state = await store.ReadAsync(request.Token);
        return state.Revision < version?.Revision
            ? throw new FutureRevisionException(version.Value.Revision, state.Revision)
            : state;
    }

    public static ApiException Invalid(string field, string message) =>
        ApiException.Invalid("meta.k8s.io", "ListOptions", "", [FieldErrors.From(field, message)]);
}

/// <summary>Where a paged list goes on. Opaque to clients.</summary>
/// <param name="Revision">0 goes on in the present state, after the list's own has expired.</param>
/// <param name="Remaining">How many objects follow; negative if that is not known.</param>
sealed record ContinueToken(long Revision, long Remaining, string Namespace, string Name)
{
    public static ContinueToken Parse(string text) =>
        Base64Url.IsValid(text)
        && Encoding.UTF8.GetString(Base64Url.DecodeFromChars(text)).Split('/', 4)
            is [var revision, var remaining, var @namespace, var name]
        && long.TryParse(revision, NumberStyles.None, CultureInfo.InvariantCulture, out var at)
        && long.TryParse(remaining, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var left)
            ? new ContinueToken(at, left, @namespace, name)
            : throw ApiException.BadRequest("continue key is not valid");

    public override string ToString() =>
        Base64Url.EncodeToString(Encoding.UTF8.GetBytes($"{Revision}/{Remaining}/{Namespace}/{Name}"));
}
