using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Documents;
using Orchestrator.ApiServer.Expressions;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.DynamicAdmission;

/// <summary>Reads webhook configurations, policies and bindings. Each version of an object is parsed once.</summary>
static class Configurations
{
    public const string Group = "admissionregistration.k8s.io";
    public const string Mutating = $"MutatingWebhookConfiguration.{Group}";
    public const string Validating = $"ValidatingWebhookConfiguration.{Group}";
    public const string Policies = $"ValidatingAdmissionPolicy.{Group}";
    public const string Bindings = $"ValidatingAdmissionPolicyBinding.{Group}";
    public const string MutatingPolicies = $"MutatingAdmissionPolicy.{Group}";
    public const string MutatingBindings = $"MutatingAdmissionPolicyBinding.{Group}";

    static readonly ConditionalWeakTable<Resource, object> Parsed = [];

    public static bool AnyIn(ClusterState state) =>
        AnyMutatingIn(state) || Has(state, Validating) || Has(state, Bindings);

    public static bool AnyMutatingIn(ClusterState state) => Has(state, Mutating) || Has(state, MutatingBindings);

    public static bool IsPolicy(string kind) => kind is Policies or MutatingPolicies;

    public static bool IsBinding(string kind) => kind is Bindings or MutatingBindings;

    public static ResourceKey PolicyKeyOf(Resource binding) =>
        new(binding.Key.Kind == Bindings ? Policies : MutatingPolicies, "", BindingOf(binding).PolicyName);

    public static bool Has(ClusterState state, string kind) => state.Objects.GetValueOrDefault(kind)?.Count > 0;

    /// <summary>In the order of their configurations' names.</summary>
    public static IEnumerable<Webhook> Webhooks(ClusterState state, string kind) =>
        state.All<Resource>(kind).SelectMany(WebhooksOf);

    public static Webhook[] WebhooksOf(Resource configuration)
    {
        var webhooks = Read(configuration, "webhooks", "[]", AdmissionJson.Default.WebhookArray);
        foreach (var webhook in webhooks)
            webhook?.Configuration ??= configuration; // validation has yet to reject a null
        return webhooks;
    }

    public static Policy PolicyOf(Resource policy) =>
        policy.Key.Kind == Policies
            ? Read(policy, "spec", "{}", AdmissionJson.Default.Policy)
            : Read(policy, "spec", "{}", AdmissionJson.Default.MutatingPolicy);

    public static PolicyBinding BindingOf(Resource binding) =>
        Read(binding, "spec", "{}", AdmissionJson.Default.PolicyBinding);

    // Every release has checked the types of the fields, but not their values. Presenting adds the defaults.
    static T Read<T>(Resource resource, string field, string absent, JsonTypeInfo<T> type)
        where T : class
    {
        if (Parsed.TryGetValue(resource, out var known))
            return (T)known;
        var registry = BuiltInResources.Registry;
        var json = new ObjectCodec(registry, registry.FindByStorageName(resource.Key.Kind)!).Present(resource); // it is built in
        return (T)Parsed.GetOrAdd(resource, (json[field] ?? JsonNode.Parse(absent)).Deserialize(type)!); // not JSON null
    }
}

sealed class Webhook : Matcher
{
    public const int MaxTimeoutSeconds = 30;

    public string Name
    {
        get;
        init => field = value ?? "";
    } = "";
    public JsonElement ClientConfig { get; init; }
    public Rule[] Rules
    {
        get;
        init => field = value ?? [];
    } = [];
    public NamedExpression[] MatchConditions
    {
        get;
        init => field = value ?? [];
    } = [];
    public string FailurePolicy
    {
        get;
        init => field = value ?? "";
    } = "";
    public string? SideEffects { get; init; }
    public string ReinvocationPolicy
    {
        get;
        init => field = value ?? "Never";
    } = "Never";
    public int TimeoutSeconds { get; init; }
    public string[]? AdmissionReviewVersions { get; init; }

    internal Resource? Configuration { get; set; }

    internal Webhooks.ClientConfig Client => field ??= Webhooks.ClientConfig.Parse(JsonObject.Create(ClientConfig));

    internal string? ReviewVersion => AdmissionReviewVersions?.FirstOrDefault(each => each is "v1" or "v1beta1");

    internal ExpressionSet Expressions => field ??= new ExpressionSet(policy: null);
}

class Policy
{
    public ParamKind? ParamKind { get; init; }
    public MatchResources? MatchConstraints { get; init; }
    public NamedExpression[] MatchConditions
    {
        get;
        init => field = value ?? [];
    } = [];
    public NamedExpression[] Variables
    {
        get;
        init => field = value ?? [];
    } = [];
    public Validation[] Validations
    {
        get;
        init => field = value ?? [];
    } = [];
    public AuditAnnotation[] AuditAnnotations
    {
        get;
        init => field = value ?? [];
    } = [];
    public string FailurePolicy
    {
        get;
        init => field = value ?? "";
    } = "";

    internal ExpressionSet Expressions => field ??= new ExpressionSet(this);
}

sealed class MutatingPolicy : Policy
{
    public Mutation[] Mutations
    {
        get;
        init => field = value ?? [];
    } = [];
    public string ReinvocationPolicy
    {
        get;
        init => field = value ?? "";
    } = "";
}

sealed record Mutation(MutationExpression? ApplyConfiguration, MutationExpression? JsonPatch, string PatchType = "")
{
    public const string ApplyType = "ApplyConfiguration",
        JsonPatchType = CelObject.PatchType;
}

sealed record MutationExpression(string Expression = "");

sealed class PolicyBinding
{
    public string PolicyName
    {
        get;
        init => field = value ?? "";
    } = "";
    public ParamRef? ParamRef { get; init; }
    public MatchResources? MatchResources { get; init; }
    public string[] ValidationActions
    {
        get;
        init => field = value ?? [];
    } = [];
}

sealed record NamedExpression(string Name = "", string Expression = "");

sealed record Validation(
    string Expression = "",
    string Message = "",
    string MessageExpression = "",
    string Reason = "Invalid"
);

sealed record AuditAnnotation(string Key = "", string ValueExpression = "");

sealed record ParamKind(string ApiVersion = "", string Kind = "");

sealed record ParamRef(
    Selector? Selector,
    string Name = "",
    string Namespace = "",
    string ParameterNotFoundAction = ""
);
