using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Conversion;
using Orchestrator.ApiServer.Documents;
using Orchestrator.ApiServer.Expressions;
using Orchestrator.Model.Meta;

namespace Orchestrator.ApiServer.DynamicAdmission;

/// <summary>Evaluates the ValidatingAdmissionPolicies that are bound to one request.</summary>
sealed class AdmissionPolicies(AdmissionRequest request, VersionConverter converter)
{
    /// <summary>Of the result of a messageExpression, as in Kubernetes.</summary>
    const int MaxMessageLength = 5 * 1024;

    /// <summary>Of one request's failures, so many go into the audit log.</summary>
    const int MaxAudited = 50;

    readonly Dictionary<string, JsonObject> _reviews = [];
    readonly JsonArray _audited = [];
    ApiException? _denial;

    public static IReadOnlyDictionary<string, int> Reasons { get; } =
        new Dictionary<string, int>
        {
            ["Forbidden"] = 403,
            ["Invalid"] = 422,
            ["RequestEntityTooLarge"] = 413,
            ["Unauthorized"] = 401,
        };

    /// <exception cref="ApiException">The first denial.</exception>
    public async Task ValidateAsync(CancellationToken token)
    {
        if (request.Kind.StorageName is Configurations.Policies or Configurations.Bindings)
            return; // so that a broken policy can be removed
        foreach (var stored in request.State.All<Resource>(Configurations.Bindings))
        {
            var binding = Configurations.BindingOf(stored);
            if (request.State.Find(new ResourceKey(Configurations.Policies, "", binding.PolicyName)) is not { } found)
                continue;
            var policy = Configurations.PolicyOf(found);
            if (
                policy.MatchConstraints is { ResourceRules.Length: > 0 } constraints
                && constraints.Match(request) is { } version
                && (binding.MatchResources is null || binding.MatchResources.Match(request) is not null)
            )
                await EvaluateAsync(new Bound(stored.Name, binding, policy), version, token);
        }

        if (_audited.Count > 0)
            request.Caller.Audit?.Annotate(
                "validation.policy.admission.k8s.io/validation_failure",
                _audited.ToJsonString()
            );
        if (_denial is not null)
            throw _denial;
    }

    async Task EvaluateAsync(Bound bound, ResourceDefinition version, CancellationToken token)
    {
        if (!_reviews.TryGetValue(version.ApiVersion, out var review))
            _reviews[version.ApiVersion] = review = await request.ToJsonAsync(version, token);
        foreach (var parameters in await ParametersAsync(bound, token))
        {
            token.ThrowIfCancellationRequested();
            var scope = new ExpressionScope(bound.Policy.Expressions, request, review, parameters);
            if (Test(bound, 0, () => scope.Matches(bound.Policy.MatchConditions)) != true)
                continue;
            foreach (var (index, validation) in bound.Policy.Validations.Index())
            {
                if (Test(bound, index, () => scope.Holds(validation.Expression)) == false)
                    Enforce(bound, index, MessageOf(validation, scope), validation.Reason);
            }

            foreach (var annotation in bound.Policy.AuditAnnotations)
                Annotate(bound, annotation, scope);
        }
    }

    /// <summary>The policy is evaluated once for each. A single null stands for no parameters.</summary>
    async Task<IEnumerable<JsonObject?>> ParametersAsync(Bound bound, CancellationToken token)
    {
        if (bound.Policy.ParamKind is not { } wanted)
            return [null];
        if (request.Registry.FindByKind(wanted.ApiVersion, wanted.Kind) is not { } kind)
            return Misconfigured(
                $"failed to find resource referenced by paramKind: '{wanted.ApiVersion}, Kind={wanted.Kind}'"
            );
        if (bound.Binding.ParamRef is not { } reference)
            return [null];
        var home = reference.Namespace.Length > 0 || !kind.Namespaced ? reference.Namespace : request.Namespace;
        if (kind.Namespaced != home.Length > 0)
            return Misconfigured(
                kind.Namespaced
                    ? "cannot use namespaced paramRef in policy binding that matches cluster-scoped resources"
                    : "paramRef.namespace must not be provided for a cluster-scoped `paramKind`"
            );
        Resource[] found =
            reference.Selector is { } selector
                ?
                [
                    .. request
                        .State.After(kind.StorageName, home, null)
                        .Where(each => selector.Matches(each.Metadata.Labels)),
                ]
            : request.State.Find(kind.KeyOf(home, reference.Name)) is { } named ? [named]
            : [];
        if (found.Length == 0 && reference.ParameterNotFoundAction != "Allow")
            return Misconfigured("no params found for policy binding with `Deny` parameterNotFoundAction");
        var codec = new ObjectCodec(request.Registry, kind);
        await converter.PrepareAsync(codec, found, token);
        return found.Select(each => codec.Present(each));

        JsonObject?[] Misconfigured(string why)
        {
            if (FailsClosed(bound, why))
                Deny(bound, $"failed to configure binding: {why}");
            return [];
        }
    }

    /// <summary>Null after an error, which the failure policy deals with.</summary>
    bool? Test(Bound bound, int index, Func<bool> condition)
    {
        try
        {
            return condition();
        }
        catch (CelException error)
        {
            if (FailsClosed(bound, error.Message))
                Enforce(bound, index, error.Message, "Invalid");
            return null;
        }
    }

    void Annotate(Bound bound, AuditAnnotation annotation, ExpressionScope scope)
    {
        try
        {
            if (scope.Evaluate(annotation.ValueExpression) is string { Length: > 0 } value)
                request.Caller.Audit?.Annotate($"{bound.Binding.PolicyName}/{annotation.Key}", value);
        }
        catch (CelException error)
        {
            if (FailsClosed(bound, error.Message))
                Deny(bound, error.Message);
        }
    }

    bool FailsClosed(Bound bound, string why)
    {
        if (bound.Policy.FailurePolicy != "Ignore")
            return true;
        request.Caller.Audit?.Annotate($"failed-open.policy.admission.k8s.io/{bound.Binding.PolicyName}", why);
        return false;
    }

    static string MessageOf(Validation validation, ExpressionScope scope)
    {
        var fallback = validation.Message.Trim() is { Length: > 0 } message
            ? message
            : $"failed expression: {validation.Expression.Trim()}";
        try
        {
            return
                validation.MessageExpression.Length > 0
                && (scope.Evaluate(validation.MessageExpression) as string)?.Trim()
                    is { Length: > 0 and <= MaxMessageLength } text
                && !text.Contains('\n')
                ? text
                : fallback;
        }
        catch (CelException)
        {
            return fallback; // the validation has failed either way
        }
    }

    void Enforce(Bound bound, int index, string message, string reason)
    {
        var actions = bound.Binding.ValidationActions;
        if (actions.Contains("Warn"))
            request.Warn($"Validation failed for {bound}: {message}");
        if (actions.Contains("Audit") && _audited.Count < MaxAudited)
            _audited.Add(
                new JsonObject
                {
                    ["message"] = message,
                    ["policy"] = bound.Binding.PolicyName,
                    ["binding"] = bound.Name,
                    ["expressionIndex"] = index,
                    ["validationActions"] = new JsonArray([.. actions.Select(each => JsonValue.Create(each))]),
                }
            );
        // Also if an earlier release stored the binding without a valid action.
        if (actions.Length == 0 || actions.Any(each => each is not ("Warn" or "Audit")))
            Deny(bound, message, reason);
    }

    void Deny(Bound bound, string why, string reason = "Invalid")
    {
        var message = $"{bound} denied request: {why}";
        var forbidden = request.Forbidden(message);
        _denial ??= new ApiException(Reasons.GetValueOrDefault(reason, 422), reason, forbidden.Message)
        {
            Subject = forbidden.Subject,
            Causes = [new FieldError("", "", message)],
        };
    }

    sealed record Bound(string Name, PolicyBinding Binding, Policy Policy)
    {
        public override string ToString() => $"ValidatingAdmissionPolicy '{Binding.PolicyName}' with binding '{Name}'";
    }
}
