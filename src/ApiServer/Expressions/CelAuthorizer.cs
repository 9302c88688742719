using Orchestrator.ApiServer.Access;

namespace Orchestrator.ApiServer.Expressions;

/// <summary>The variable <c>authorizer</c>, and each stage of a check that is built from it.</summary>
/// <param name="Request">At first that of the request under admission.</param>
sealed record CelAuthorizer(Func<Caller, RequestAttributes, bool> Allows, Caller Caller, RequestAttributes Request)
    : IOpaqueValue
{
    /// <summary>As in Kubernetes: an expression can afford two checks.</summary>
    const int CheckCost = 350_000;

    public string TypeName { get; private init; } = "authorizer";

    internal CelAuthorizer RequestResource => this with { TypeName = "resourceCheck" };

    public static IEnumerable<Overload> All() =>
        [
            new(".serviceAccount(authorizer, string, string) authorizer", a =>
                a.Get<CelAuthorizer>(0) with
                {
                    Caller = Caller.ServiceAccount(a.Text(1), a.Text(2)),
                }
            ),
            Stage("path", "authorizer", "pathCheck", (_, path) => RequestAttributes.ForPath("", path)),
            Stage("group", "authorizer", "groupCheck", (_, group) => new RequestAttributes("", group, "")),
            Stage("resource", "groupCheck", "resourceCheck", (request, name) => request with { Resource = name }),
            Narrow("subresource", (request, name) => request with { Subresource = name }),
            Narrow("namespace", (request, name) => request with { Namespace = name }),
            Narrow("name", (request, name) => request with { Name = name }),
            // RBAC decides without selectors, and can't fail.
            Narrow("fieldSelector", (request, _) => request),
            Narrow("labelSelector", (request, _) => request),
            new(".errored(decision) bool", _ => false),
            new(".error(decision) string", _ => ""),
            new(".check(pathCheck, string) decision", Check),
            new(".check(resourceCheck, string) decision", Check),
            new(".allowed(decision) bool", a => a.Get<Decision>(0).IsAllowed),
            new(".reason(decision) string", a => a.Get<Decision>(0).IsAllowed ? "RBAC: allowed" : ""),
        ];

    static Overload Narrow(string name, Func<RequestAttributes, string, RequestAttributes> change) =>
        Stage(name, "resourceCheck", "resourceCheck", change);

    static Overload Stage(
        string name,
        string from,
        string to,
        Func<RequestAttributes, string, RequestAttributes> change
    ) =>
        new($".{name}({from}, string) {to}", a =>
            a.Get<CelAuthorizer>(0) with
            {
                TypeName = to,
                Request = change(a.Get<CelAuthorizer>(0).Request, a.Text(1)),
            }
        );

    static Decision Check(Arguments a)
    {
        a.Budget.Charge(CheckCost);
        var check = a.Get<CelAuthorizer>(0);
        return new Decision(check.Allows(check.Caller, check.Request with { Verb = a.Text(1) }));
    }

    sealed record Decision(bool IsAllowed) : IOpaqueValue
    {
        public string TypeName => "decision";
    }
}
