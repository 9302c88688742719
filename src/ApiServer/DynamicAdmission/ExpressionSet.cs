using System.Collections.Concurrent;
using Orchestrator.ApiServer.Expressions;

namespace Orchestrator.ApiServer.DynamicAdmission;

/// <summary>Compiles the expressions of one policy or webhook, each once.</summary>
sealed class ExpressionSet(Policy? policy)
{
    static readonly CelType Request = CelType.ObjectOf(name =>
        name switch
        {
            "name" or "namespace" or "operation" or "subResource" or "requestSubResource" => CelType.String,
            "kind" or "requestKind" => Strings("group", "version", "kind"),
            "resource" or "requestResource" => Strings("group", "version", "resource"),
            "dryRun" => CelType.Bool,
            "options" => CelType.Dyn,
            "userInfo" => CelType.ObjectOf(part =>
                part switch
                {
                    "username" or "uid" => CelType.String,
                    "groups" => CelType.ListOf(CelType.String),
                    "extra" => CelType.MapOf(CelType.ListOf(CelType.String)),
                    _ => null,
                }
            ),
            _ => null,
        }
    );

    readonly ConcurrentDictionary<(string, int), CelProgram> _programs = [];

    public NamedExpression[] Variables => policy?.Variables ?? [];

    /// <param name="visible">How many of the variables it may use. A variable sees only earlier ones, so there are no cycles.</param>
    /// <exception cref="CelException">It does not compile.</exception>
    public CelProgram Compile(string source, int visible = int.MaxValue) =>
        _programs.GetOrAdd((source, visible), _ => CelProgram.Compile(source, Declarations(visible)));

    Dictionary<string, CelType> Declarations(int visible)
    {
        Dictionary<string, CelType> declared = new()
        {
            ["object"] = CelType.Dyn,
            ["oldObject"] = CelType.Dyn,
            ["namespaceObject"] = CelType.Dyn,
            ["authorizer"] = CelType.Dyn,
            ["request"] = Request,
            ["variables"] = CelType.ObjectOf(name =>
                Variables.Take(visible).Any(each => each.Name == name) ? CelType.Dyn : null
            ),
        };
        if (policy?.ParamKind is not null)
            declared["params"] = CelType.Dyn;
        return declared;
    }

    static CelType Strings(params string[] names) =>
        CelType.ObjectOf(name => names.Contains(name) ? CelType.String : null);
}
