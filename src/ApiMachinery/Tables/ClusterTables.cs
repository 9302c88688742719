using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Model.Tables;
using static Orchestrator.ApiMachinery.Tables.Columns;

namespace Orchestrator.ApiMachinery.Tables;

/// <summary>Upstream's tables of nodes, Events, access control and the API server's own configuration.</summary>
static class ClusterTables
{
    public static BuiltInColumn[]? Of(string kind) =>
        kind switch
        {
            "Node" => Node(),
            "Event" => Event(),
            "Namespace" => [Name, Text("Status", "status.phase"), Age],
            "ResourceQuota" => [Name, Usage("Request", ofLimits: false), Usage("Limit", ofLimits: true), Age],
            "ServiceAccount" => [Name, Count("Secrets", "secrets", "string"), Age],
            "Lease" => [Name, Text("Holder", "spec.holderIdentity"), Age],
            "RuntimeClass" => [Name, Text("Handler", "handler"), Age],
            "PriorityClass" =>
            [
                Name,
                Number("Value", "value"),
                Flag("Global-Default", "globalDefault"),
                Age,
                Text("PreemptionPolicy", "preemptionPolicy"),
            ],
            "RoleBinding" or "ClusterRoleBinding" =>
            [
                Name,
                Pair("Role", "roleRef", "kind", "name"),
                Age,
                .. Wide(Subjects("User"), Subjects("Group"), Subjects("ServiceAccount")),
            ],
            "CertificateSigningRequest" => SigningRequest(),
            "APIService" =>
            [
                Name,
                Pair("Service", "spec.service", "namespace", "name", "Local"),
                new("Available", row => Availability(row.Condition("Available"))),
                Age,
            ],
            "MutatingWebhookConfiguration" or "ValidatingWebhookConfiguration" =>
            [
                Name,
                Count("Webhooks", "webhooks"),
                Age,
            ],
            "ValidatingAdmissionPolicy" =>
            [
                Name,
                Count("Validations", "spec.validations"),
                Pair("ParamKind", "spec.paramKind", "apiVersion", "kind"),
                Age,
            ],
            "MutatingAdmissionPolicy" =>
            [
                Name,
                Count("Mutations", "spec.mutations"),
                Pair("ParamKind", "spec.paramKind", "apiVersion", "kind"),
                Age,
            ],
            "ValidatingAdmissionPolicyBinding" or "MutatingAdmissionPolicyBinding" =>
            [
                Name,
                Text("PolicyName", "spec.policyName"),
                ParamRef(),
                Age,
            ],
            "FlowSchema" => FlowSchema(),
            "PriorityLevelConfiguration" => PriorityLevel(),
            _ => null,
        };

    static BuiltInColumn[] Node() =>
        [
            Name,
            new("Status", row => NodeStatus(row)),
            new("Roles", row =>
                row.Entries("metadata.labels").Select(Role).Distinct().Order(StringComparer.Ordinal).Joined().Or(None)
            ),
            Age,
            new("Version", row => row["status.nodeInfo.kubeletVersion"].Or(row["status.nodeInfo.agentVersion"])),
            .. Wide(
                Address("Internal"),
                Address("External"),
                Text("OS-Image", "status.nodeInfo.osImage", Unknown),
                Text("Kernel-Version", "status.nodeInfo.kernelVersion", Unknown),
                Text("Container-Runtime", "status.nodeInfo.containerRuntimeVersion", Unknown)
            ),
        ];

    static BuiltInColumn[] Event() =>
        [
            new("Last Seen", row => row.Age("series.lastObservedTime", "lastTimestamp", "firstTimestamp", "eventTime")),
            Text("Type", "type"),
            Text("Reason", "reason"),
            new("Object", row =>
                $"{row["involvedObject.kind"].ToLowerInvariant()}/{row["involvedObject.name"]}".TrimEnd('/')
            ),
            .. Wide(Text("Subobject", "involvedObject.fieldPath"), new("Source", row => Source(row))),
            new("Message", row => row["message"].Trim()),
            .. Wide(
                new("First Seen", row => row.Age("firstTimestamp", "eventTime")),
                new("Count", row => row.Has("series") ? row.Number("series.count") : Math.Max(1, row.Number("count"))),
                Name
            ),
        ];

    static BuiltInColumn[] SigningRequest() =>
        [
            Name,
            Age,
            Text("SignerName", "spec.signerName", None),
            Text("Requestor", "spec.username"),
            new("RequestedDuration", row =>
                row.Number("spec.expirationSeconds") is > 0 and var seconds
                    ? Durations.Text(TimeSpan.FromSeconds(seconds))
                    : None
            ),
            new("Condition", row =>
                (Array.Find(["Denied", "Approved"], row.Holds) ?? "Pending")
                + (row.Holds("Failed") ? ",Failed" : "")
                + (row.Has("status.certificate") ? ",Issued" : "")
            ),
        ];

    static BuiltInColumn[] FlowSchema() =>
        [
            Name,
            Text("PriorityLevel", "spec.priorityLevelConfiguration.name"),
            Number("MatchingPrecedence", "spec.matchingPrecedence", "string"),
            Text("DistinguisherMethod", "spec.distinguisherMethod.type", None),
            Age,
            new("MissingPL", row => row.Condition("Dangling")["status"].Or("?")),
        ];

    static BuiltInColumn[] PriorityLevel() =>
        [
            Name,
            Text("Type", "spec.type"),
            Limit("NominalConcurrencyShares", "nominalConcurrencyShares"),
            Limit("Queues", "limitResponse.queuing.queues"),
            Limit("HandSize", "limitResponse.queuing.handSize"),
            Limit("QueueLengthLimit", "limitResponse.queuing.queueLengthLimit"),
            Age,
        ];

    static BuiltInColumn Limit(string name, string path) =>
        new(name, row => row.At($"spec.limited.{path}").Json?.DeepClone() ?? None);

    static BuiltInColumn Pair(string name, string path, string first, string second, string absent = Unset) =>
        new(name, row => row.At(path) is { Json: not null } both ? $"{both[first]}/{both[second]}" : absent);

    static BuiltInColumn ParamRef() => new("ParamRef", row => row.Has("spec.paramRef.selector")
                ? Selector("", "spec.paramRef.selector").Cell(row)
            : row.Has("spec.paramRef.name") ? $"{row["spec.paramRef.namespace"].Or("*")}/{row["spec.paramRef.name"]}"
            : Unset);

    static BuiltInColumn Address(string scope) =>
        new($"{scope}-IP", row =>
            row.Items("status.addresses").Find(each => each["type"] == $"{scope}IP")["address"].Or(None)
        );

    static BuiltInColumn Subjects(string kind) =>
        new($"{kind}s", row =>
            row.Items("subjects")
                .Where(each => each["kind"] == kind)
                .Select(each => kind == "ServiceAccount" ? $"{each["namespace"]}/{each["name"]}" : each["name"])
                .Joined(", ")
        );

    static BuiltInColumn Usage(string name, bool ofLimits) =>
        new(name, row =>
            row.Entries("status.hard")
                .Where(each => each.Key.StartsWith("limits.", StringComparison.Ordinal) == ofLimits)
                .Select(each => $"{each.Key}: {row.At("status.used").Json.StringIn(each.Key).Or("0")}/{each.Value}")
                .Joined(", ")
        );

    static string NodeStatus(TableSource node) =>
        node.Condition("Ready")["status"] switch
        {
            "True" => "Ready",
            "" => "Unknown",
            _ => "NotReady",
        } + (node.IsTrue("spec.unschedulable") ? ",SchedulingDisabled" : "");

    static string Role((string Key, string Value) label) =>
        label.Key.Split('/') switch
        {
            ["node-role.kubernetes.io", var role] => role,
            ["kubernetes.io", "role"] => label.Value,
            _ => "",
        };

    static string Source(TableSource row) =>
        row["source.component"].Or(row["reportingComponent"])
        + (row["source.host"].Or(row["reportingInstance"]) is { Length: > 0 } host ? $", {host}" : "");

    static string Availability(TableSource condition) =>
        condition["status"] != "True" && condition.Has("reason")
            ? $"{condition["status"]} ({condition["reason"]})"
            : condition["status"].Or("Unknown");
}
