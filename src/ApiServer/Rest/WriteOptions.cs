using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Documents;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.Writers;

namespace Orchestrator.ApiServer.Rest;

/// <summary>The query parameters of writes.</summary>
static class WriteOptions
{
    const int MaxManagerLength = 128;

    /// <summary>Of webhooks and policies, over all objects of a collection.</summary>
    const int MaxWarnings = 32;

    static readonly string[] ShownToWebhooks = ["fieldManager", "fieldValidation"];

    /// <param name="dryRun">In place of the query's, for a request that has its options in the body.</param>
    public static WriteRequest Write(
        this RestRequest request,
        Action<Draft> decode,
        IReadOnlyList<string?>? dryRun = null
    )
    {
        dryRun ??= request.Http.Request.Query["dryRun"];
        if (dryRun.FirstOrDefault(each => each != "All") is { } other)
            throw Invalid(request, "dryRun", $"Unsupported value: \"{other}\": supported values: \"All\"");
        HashSet<string> warned = []; // a retry or a reinvocation repeats them
        return new WriteRequest(request.Caller, Origin.Kubernetes, decode)
        {
            Access = request.Access,
            DryRun = dryRun.Count > 0,
            Kind = request.Kind,
            Options = ShownToWebhooks
                .Select(name => KeyValuePair.Create(name, request.Query(name)))
                .Where(each => each.Value.Length > 0),
            Warn = warnings =>
                request.Http.Response.Warn(warnings.Where(each => warned.Count < MaxWarnings && warned.Add(each))),
        };
    }

    public static WriteTarget Target(this RestRequest request, RequestBody body, bool isApply = false)
    {
        var manager = request.Query("fieldManager");
        if (manager.Length > MaxManagerLength || manager.Any(char.IsControl))
            throw Invalid(
                request,
                "fieldManager",
                $"Invalid value: must be at most {MaxManagerLength} printable characters"
            );
        if (isApply && manager.Length == 0)
            throw Invalid(request, "fieldManager", "Required value: is required for apply patch");
        if (!isApply && request.Verb == "patch" && request.Query("force").Length > 0)
            throw Invalid(request, "force", "Forbidden: may not be specified for non-apply patch");
        return new WriteTarget(
            request.Kind,
            request.Namespace,
            request.Name,
            manager.Length > 0 ? manager : ProgramOf(request)
        )
        {
            Subresource = request.Subresource,
            DuplicateFields = body.DuplicateFields,
            RepeatedKeys = body.RepeatedKeys,
            Force = request.Flag("force"),
            Validation = request.Query("fieldValidation") switch
            {
                "" or "Warn" => FieldValidation.Warn,
                "Strict" => FieldValidation.Strict,
                "Ignore" => FieldValidation.Ignore,
                var other => throw Invalid(
                    request,
                    "fieldValidation",
                    $"Unsupported value: \"{other}\": supported values: \"Ignore\", \"Strict\", \"Warn\""
                ),
            },
        };
    }

    public static ApiException Invalid(RestRequest request, string field, string message)
    {
        var options = request.Verb switch
        {
            "create" => "CreateOptions",
            "update" => "UpdateOptions",
            "patch" => "PatchOptions",
            _ => "DeleteOptions",
        };
        return ApiException.Invalid("meta.k8s.io", options, "", [FieldErrors.From(field, message)]);
    }

    static string ProgramOf(RestRequest request) =>
        string.Concat(
            request
                .Http.Request.Headers.UserAgent.ToString()
                .Split('/')[0]
                .Where(each => !char.IsControl(each))
                .Take(MaxManagerLength)
        )
            is { Length: > 0 } program
            ? program
            : "unknown";
}
