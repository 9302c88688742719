using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Access;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;

namespace Orchestrator.ApiServer.Admission;

/// <summary>Whose conventions a write follows.</summary>
public enum Origin
{
    /// <summary>The gRPC API, as released.</summary>
    Orch,

    Kubernetes,

    /// <summary>The leader's loops. What they decide from valid objects is not validated again.</summary>
    Controller,
}

/// <summary>What a request wants written, as it was decoded against one state. A retry decodes a new draft.</summary>
public sealed class Draft(ClusterState state, ResourceRegistry registry, Origin origin, DateTimeOffset now)
{
    public ClusterState State => state;

    /// <summary>Decoding replaces it if the request defines a kind and also uses it.</summary>
    public ResourceRegistry Registry { get; set; } = registry;

    public Origin Origin => origin;

    public DateTimeOffset Now => now;

    /// <summary>The request was applied before and its response was lost: the state has its own changes.</summary>
    public bool IsRepeat { get; init; }

    public required Caller Caller { get; init; }

    /// <summary>The verb and subresource of a request for one object; null for a request of many.</summary>
    public RequestAttributes? Access { get; init; }

    public bool DryRun { get; init; }

    /// <summary>The version that a REST request names.</summary>
    public ResourceDefinition? Kind { get; init; }

    /// <summary>Those of a create or an update, such as fieldManager.</summary>
    public IEnumerable<KeyValuePair<string, string>> Options { get; init; } = [];

    /// <summary>Takes the warnings of webhooks and policies, also of a denied request. Null adds them to the steps.</summary>
    public Action<IEnumerable<string>>? Warn { get; init; }

    public List<WriteStep> Steps { get; } = [];

    public List<WriteProblem> Problems { get; } = [];

    public void Add(Operation operation) => Steps.Add(new WriteStep(Steps.Count, operation));

    /// <summary>Reports what is invalid in a step's object, unless the stored one has it too: that may predate the rule.</summary>
    internal void ReportNew(WriteStep step, Func<Resource, IEnumerable<(string Path, ErrorMessage Message)>> check)
    {
        if (step.Resource is not { } written || check(written).ToList() is not [_, ..] found)
            return;
        var known = state.Find(written.Key) is { } live ? check(live) : [];
        Problems.AddRange(
            found
                .Except(known)
                .Select(each => new WriteProblem(step.Index, each.Path, each.Message) { Key = written.Key })
        );
    }
}

/// <summary>What is done with one object of a request.</summary>
/// <param name="Index">Of the object in the request.</param>
/// <param name="Operation">Null if nothing changes.</param>
public sealed record WriteStep(int Index, Operation? Operation)
{
    /// <summary>The object that is written, or the one that stays as it is; null for a delete.</summary>
    public Resource? Resource
    {
        get =>
            Operation switch
            {
                Create create => create.Resource,
                Update update => update.Resource,
                UpdateStatus update => update.Resource,
                _ => field,
            };
        init;
    }

    public ResourceKey? Key =>
        Operation switch
        {
            Delete delete => delete.Key,
            Bind bind => bind.Pod,
            _ => Resource?.Key,
        };

    /// <summary>Preconditions and side effects, committed ahead of the operation.</summary>
    public IReadOnlyList<Operation> Before { get; init; } = [];

    /// <summary>
    /// Created with the object and not admitted, as if by its controller. It becomes the owner of those that have none.
    /// </summary>
    public IReadOnlyList<Resource> Dependents { get; init; } = [];

    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>The client saw the object's finalizers and managed fields, so what it sends of them counts.</summary>
    public bool IsWhole { get; init; }

    /// <summary>Validation adds its warnings. A manifest got them when it was read.</summary>
    public bool NeedsWarnings { get; init; }

    /// <summary>The object comes from the history. It was valid under the rules of its API and release, which may not be these.</summary>
    public bool IsRestored { get; init; }

    /// <summary>Restored fields return to their managers of that time, so that Helm's next apply does not conflict.</summary>
    public bool RestoresFieldManagers { get; init; }

    /// <summary>A webhook or a policy has looked at it.</summary>
    public bool WasReviewed { get; init; }

    /// <summary>For a delete: Background, Foreground or Orphan. Null goes by the object's finalizers.</summary>
    public string? Propagation { get; init; }
}

/// <summary>Why an object of a request is rejected.</summary>
/// <param name="Path">The field; empty for the whole object.</param>
public sealed record WriteProblem(int Index, string Path, ErrorMessage Message, ProblemKind Kind = ProblemKind.Invalid)
{
    /// <summary>Null if the object could not be read.</summary>
    public ResourceKey? Key { get; init; }
}

public enum ProblemKind
{
    Invalid,
    Forbidden,
    Outdated,
    MissingNamespace,
    TerminatingNamespace,
}
