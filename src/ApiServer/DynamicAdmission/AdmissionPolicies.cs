using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Conversion;
using Orchestrator.ApiServer.Expressions;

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
        foreach (var bound in BoundPolicy.Matching(request, Configurations.Bindings))
            await EvaluateAsync(bound, token);

        if (_audited.Count > 0)
            request.Caller.Audit?.Annotate(
                "validation.policy.admission.k8s.io/validation_failure",
                _audited.ToJsonString()
            );
        if (_denial is not null)
            throw _denial;
    }

    async Task EvaluateAsync(BoundPolicy bound, CancellationToken token)
    {
        var version = bound.Version;
        if (!_reviews.TryGetValue(version.ApiVersion, out var review))
            _reviews[version.ApiVersion] = review = await request.ToJsonAsync(version, token);
        foreach (var parameters in await bound.ParametersAsync(request, converter, Misconfigured, token))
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

        void Misconfigured(string why)
        {
            if (bound.FailsClosed(request, why))
                Deny(bound, $"failed to configure binding: {why}");
        }
    }

    /// <summary>Null after an error, which the failure policy deals with.</summary>
    bool? Test(BoundPolicy bound, int index, Func<bool> condition)
    {
        try
        {
            return condition();
        }
        catch (CelException error)
        {
            if (bound.FailsClosed(request, error.Message))
                Enforce(bound, index, error.Message, "Invalid");
            return null;
        }
    }

    void Annotate(BoundPolicy bound, AuditAnnotation annotation, ExpressionScope scope)
    {
        try
        {
            if (scope.Evaluate(annotation.ValueExpression) is string { Length: > 0 } value)
                request.Caller.Audit?.Annotate($"{bound.Binding.PolicyName}/{annotation.Key}", value);
        }
        catch (CelException error)
        {
            if (bound.FailsClosed(request, error.Message))
                Deny(bound, error.Message);
        }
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

    void Enforce(BoundPolicy bound, int index, string message, string reason)
    {
        var actions = bound.Binding.ValidationActions;
        if (actions.Contains("Warn"))
            request.Warn($"Validation failed for {bound}: {message}");
        if (actions.Contains("Audit") && _audited.Count < MaxAudited)
            _audited.Add(
                (JsonNode)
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

    void Deny(BoundPolicy bound, string why, string reason = "Invalid")
    {
        var message = $"{bound} denied request: {why}";
        var forbidden = request.Forbidden(message);
        _denial ??= new ApiException(Reasons.GetValueOrDefault(reason, 422), reason, forbidden.Message)
        {
            Subject = forbidden.Subject,
            Causes = [new FieldError("", "", message)],
        };
    }
}
