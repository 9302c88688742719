using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Model.Services;

namespace Orchestrator.ApiServer.Documents;

/// <summary>
/// Upstream's cause type, field and text for the findings that clients match, such as Helm, Flux and Argo CD before they
/// recreate an object. A finding is recognized by its message; a test compares the results with the real server's.
/// </summary>
static partial class UpstreamWording
{
    const string Alphanumeric = "must start and end with an alphanumeric character";
    const string Characters = "consist of alphanumeric characters, '-', '_' or '.'";
    const string LabelCharacters = "must consist of lower case alphanumeric characters or '-'";
    const string LabelPattern = "[a-z0-9]([-a-z0-9]*[a-z0-9])?";
    const string NamePattern = "([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]";

    /// <summary>Null if the finding keeps its own text.</summary>
    public static FieldError? Of(Finding found) =>
        OfUpdate(found)
        ?? OfService(found)
        ?? OfPod(found)
        ?? OfWorkload(found)
        ?? OfMetadata(found)
        ?? OfName(found)
        ?? OfAbsent(found)
        ?? OfValue(found);

    static FieldError? OfUpdate(Finding found) =>
        found switch
        {
            _ when found.Says("can't be changed") || found.Says("its source and volumeMode") => OfImmutable(found),
            { Path: "immutable" } => found
                .At(found.Text == "true" ? "data" : found.Path)
                .Forbidden("field is immutable when `immutable` is set"),
            _ when found.Says("cannot change roleRef") => found.Invalid("cannot change roleRef"),
            _ when found.Says("Forbidden: pod updates") || found.Says("the service account and tokens") =>
                found.Forbidden(
                    "pod updates may not change fields other than `spec.containers[*].image`,`spec.initContainers[*].image`,"
                        + "`spec.activeDeadlineSeconds`,`spec.tolerations` (only additions to existing tolerations),"
                        + "`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)"
                ),
            _ when found.Says("Forbidden: an existing toleration") => found.Forbidden(
                "existing toleration can not be modified except its tolerationSeconds"
            ),
            _ when found.Says("no new finalizers") => found.Forbidden(
                "no new finalizers can be added if the object is being deleted"
            ),
            _ => null,
        };

    static FieldError OfImmutable(Finding found) =>
        found.Kind switch
        {
            "StatefulSet" => found
                .At("spec")
                .Forbidden(
                    "updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', 'updateStrategy', "
                        + "'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden"
                ),
            "PersistentVolumeClaim" => found
                .At("spec")
                .Forbidden(
                    "spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims"
                ),
            "PersistentVolume" when found.Key != "nodeAffinity" => found
                .At("spec.persistentvolumesource")
                .Forbidden("spec.persistentvolumesource is immutable after creation"),
            "StorageClass" => found.Forbidden($"updates to {found.Path} are forbidden."),
            "PriorityClass" when found.Path == "value" => found.Forbidden("may not be changed in an update."),
            _ => found.Invalid("field is immutable"),
        };

    static FieldError? OfService(Finding found) =>
        (found.Kind == Service.KindName ? found.Key : "") switch
        {
            "clusterIP" or "clusterIPs[0]" => OfClusterIp(found),
            "nodePort" when found.Mentions("already allocated") => found.Invalid("provided port is already allocated"),
            "nodePort" when found.Says("is for services") => found.Forbidden(
                "may not be used when `type` is 'ClusterIP'"
            ),
            "nodePort" when found.Mentions("must be between") => found.Invalid(
                $"provided port is not in the valid range. The range of valid ports is {ServiceNetwork.FirstNodePort}-{ServiceNetwork.LastNodePort}"
            ),
            "port" when found.Mentions("is a duplicate") => found.Parent.Duplicate(),
            _ => null,
        };

    static FieldError? OfClusterIp(Finding found)
    {
        var (addresses, failure) = (new JsonArray(found.Text), $"failed to allocate IP {found.Text}");
        return found switch
        {
            _ when found.Mentions("and immutable") => found
                .At("spec.clusterIPs[0]")
                .Invalid(addresses, "may not change once set"),
            _ when found.Mentions("already allocated") => found
                .At("spec.clusterIPs")
                .Invalid(addresses, $"{failure}: provided IP is already allocated"),
            _ when found.Value is not null && found.Mentions($"{ServiceNetwork.Range}") => found
                .At("spec.clusterIPs")
                .Invalid(addresses, $"{failure}: the provided network does not match the current range"),
            _ => null,
        };
    }

    static FieldError? OfPod(Finding found) =>
        found switch
        {
            _ when found.Says("there is no volume") => found.NotFound(),
            { Key: "mountPath" } when found.Mentions("is a duplicate") => found.Invalid("must be unique"),
            _ when found.Mentions(" is more than the limit ")
                    && found.Message.Split(' ') is [_, "is", _, _, _, _, var limit] => found.Parent.Invalid(
                found.Value,
                $"must be less than or equal to {found.Key} limit of {limit}"
            ),
            _ when found.Says("has a value and a valueFrom") => found
                .At($"{found.Path}.valueFrom")
                .Invalid("", "may not be specified when `value` is not empty"),
            _ when found.Says("needs exactly one of") && found.Mentions("httpGet") => Array.FindAll(
                ["exec", "httpGet", "tcpSocket", "grpc", "sleep"],
                each => found.Value.Child(each) is not null
            )
                is [_, var second, ..]
                ? found.At($"{found.Path}.{second}").Forbidden("may not specify more than 1 handler type")
                : found.Required("must specify a handler type"),
            _ => null,
        };

    static FieldError? OfWorkload(Finding found) =>
        found.Message switch
        {
            "does not match spec.template.metadata.labels" => found
                .At("spec.template.metadata.labels")
                .Invalid("`selector` does not match template `labels`"),
            "must be Always here" => found.Unsupported("Always"),
            "must be OnFailure or Never for a Job" => found.Required("valid values: \"OnFailure\", \"Never\""),
            "is not allowed when the type is Recreate" => found.Forbidden(
                "may not be specified when strategy `type` is 'Recreate'"
            ),
            _ when found.Says("must not be 0 when maxSurge") => found.Invalid("may not be 0 when `maxSurge` is 0"),
            _ => null,
        };

    static FieldError? OfMetadata(Finding found)
    {
        var quoted = found.Quoted;
        var map =
            found.Key == quoted || found.Says("invalid label value")
                ? found.At(found.Parent.Path.Replace("template.metadata.", "template.", StringComparison.Ordinal))
                : found;
        return found switch
        {
            _ when found.Says("invalid label value") => map.Invalid(
                quoted,
                Longer(quoted, 63)
                    ?? $"a valid label must be an empty string or {Characters}, and {Alphanumeric}"
                        + Examples($"({NamePattern})?", "MyValue", "my_value", "12345")
            ),
            _ when found.Says("invalid label name") => map.Invalid(
                quoted,
                "name part "
                    + (
                        Longer(quoted.Split('/')[^1], 63)
                        ?? $"must {Characters}, and {Alphanumeric}"
                            + Examples(NamePattern, "MyName", "my.name", "123-abc")
                    )
            ),
            _ when found.Says("invalid key ") => found.Indexed.Invalid(
                quoted,
                Longer(quoted, 253)
                    ?? $"a valid config key must {Characters}"
                        + Examples("[-._a-zA-Z0-9]+", "key.name", "KEY_NAME", "key-name")
            ),
            { Path: "metadata.finalizers" } when found.Mentions("needs a domain") => found
                .At($"{found.Path}[{found.Parent.Value.StringsIn("finalizers").ToList().IndexOf(quoted)}]")
                .Invalid("name is neither a standard finalizer name nor is it fully qualified"),
            { Path: "metadata.annotations" } when found.Says("may not be more than") => found.TooLong(found.Message),
            { Path: "data" } when found.Mentions("(1 MiB)") => found
                .At(found.Kind == "Secret" ? "data" : "[]")
                .TooLong("may not be more than 1048576 bytes"),
            _ => null,
        };
    }

    static FieldError? OfName(Finding found)
    {
        if (NameRule().Match(found.Message) is not { Success: true } rule)
            return null;
        var (name, limit) = (
            found.Value.AsString() ?? found.Quoted,
            int.Parse(rule.Groups["limit"].Value, provider: null)
        );
        var detail = Longer(name, limit)
            ?? limit switch
            {
                253 =>
                    $"a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', and {Alphanumeric}"
                        + Examples($@"{LabelPattern}(\.{LabelPattern})*", "example.com"),
                63 when found is { Kind: Service.KindName, Path: "metadata.name" } =>
                    $"a DNS-1035 label {LabelCharacters}, start with an alphabetic character, and end with an alphanumeric character"
                        + Examples("[a-z]([-a-z0-9]*[a-z0-9])?", "my-name", "abc-123"),
                63 when name.Contains('.', StringComparison.Ordinal) => "must not contain dots",
                63 => $"a lowercase RFC 1123 label {LabelCharacters}, and {Alphanumeric}"
                    + Examples(LabelPattern, "my-name", "123-abc"),
                _ => found.Message,
            };
        return name.Length == 0 ? found.Required() : found.Invalid(name, detail);
    }

    static FieldError? OfAbsent(Finding found) =>
        found switch
        {
            { Path: "metadata.name", Message: "is required" } => found.Required("name or generateName is required"),
            { Message: "needs at least one verb" } => found.Required("verbs must contain at least one value"),
            { Key: "accessModes" } when found.Says("needs one") => found.Required("at least 1 access mode is required"),
            _ when found is { Key: "containerPort", Text: "0" } || found.Says("must name an image") => found.Required(),
            _ when found.Says("is required by type") => found.Indexed.Required(),
            _ when found.Says("is required") && found.Text.Length == 0 => found
                .At(found.Path.Replace(".requests.storage", "[storage]", StringComparison.Ordinal))
                .Required(),
            _ when found.Says("needs at least one") => found.Required(),
            _ => null,
        };

    static FieldError? OfValue(Finding found)
    {
        if (Choices().Match(found.Message) is { Success: true } choices)
        {
            var names = choices.Groups["name"].Captures.Select(each => each.Value);
            return found.Unsupported(
                found.Key is "restartPolicy" or "kind" ? names : names.Order(StringComparer.Ordinal)
            );
        }

        return found switch
        {
            _ when found.Mentions("each must be different") => found.Duplicate(),
            { Message: "must not be negative" } => found.Invalid("must be greater than or equal to 0"),
            _ when found.Says("must be more than") => found.Invalid(
                found.Message.Replace("more", "greater", StringComparison.Ordinal)
            ),
            _ when found.Says("invalid port ") => found.Invalid("must be between 1 and 65535, inclusive"),
            _ when found.Says("is not allowed") => found.Forbidden(found.Message),
            _ => null,
        };
    }

    static string? Longer(string text, int limit) =>
        text.Length > limit ? $"must be no more than {limit} characters" : null;

    static string Examples(string pattern, params string[] names) =>
        $" (e.g. '{string.Join("',  or '", names)}', regex used for validation is '{pattern}')";

    [GeneratedRegex(
        @""" must be 1 to (?<limit>[0-9]{1,3}) lower-case[^""]*$|^must be at most (?<limit>[0-9]{1,3}) characters"
    )]
    private static partial Regex NameRule();

    [GeneratedRegex(@"^(expected|must be) ((?<name>[A-Z]\w*)(, | or ))+(?<name>[A-Z]\w*)(, found |$)")]
    private static partial Regex Choices();
}
