using System.Globalization;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Routes;

namespace Orchestrator.ApiServer.Previews;

/// <summary>Decides the writes for one preview. It gets the limits, policies and host names of its application.</summary>
public sealed class PreviewNamespace(string parent, string preview)
{
    /// <summary>Git stores a branch as a file of that name.</summary>
    const int MaxBranchLength = 255;

    readonly string _name = PreviewNames.NamespaceOf(parent, preview);

    /// <summary>What the preview's name was derived from; empty if that is its name.</summary>
    public string Branch { get; init; } = "";

    /// <summary>Null to leave it as it is, or as the application's namespace says for a new preview.</summary>
    public bool? AllowsInternet { get; init; }

    /// <summary>Whether the caller has an administrator's right to open it.</summary>
    public bool MayLoosen { get; init; }

    /// <exception cref="ApiException">The name is another namespace's.</exception>
    public Namespace? FindIn(ClusterState state) =>
        state.Find<Namespace>(Namespace.KindName, "", _name) is var found
        && (found is null || PreviewNames.ParentOf(found) == parent)
            ? found
            : throw new ApiException(
                409,
                "AlreadyExists",
                $"namespace {_name} exists and is not a preview of {parent}"
            );

    public IEnumerable<Operation> Delete(ClusterState state) =>
        FindIn(state) is { } found && !found.IsBeingDeleted() ? [new Delete(found.Key, found.Metadata.Uid)] : [];

    /// <exception cref="ApiException">The request is invalid, or beyond a limit.</exception>
    public IEnumerable<Operation> Put(ClusterState state, long ttlSeconds, DateTimeOffset now)
    {
        var (application, found) = (Check(state, ttlSeconds), FindIn(state));
        if (found?.IsBeingDeleted() == true)
            throw new ApiException(409, "Conflict", $"preview {preview} is being removed; retry when it is gone");
        if (found?.Metadata.Annotations.GetValueOrDefault(PreviewNames.Branch, "") is { } owner && owner != Branch)
            throw new ApiException(
                409,
                "AlreadyExists",
                $"preview {preview} belongs to the branch {(owner.Length > 0 ? owner : preview)}; name that, or choose another name"
            );
        Dictionary<string, string> annotations = new(
            found?.Metadata.Annotations
                ?? application.Metadata.Annotations.Where(each =>
                    each.Key.StartsWith(NamespaceGrants.Prefix, StringComparison.Ordinal)
                )
        )
        {
            [PreviewNames.Deployed] = now.UtcDateTime.ToString("s", CultureInfo.InvariantCulture) + "Z",
            [PreviewNames.TtlSeconds] = ttlSeconds.ToString(CultureInfo.InvariantCulture),
        };
        if (Branch.Length > 0)
            annotations[PreviewNames.Branch] = Branch;
        if (ClusterVersion.IsCurrent(state))
            annotations[NamespaceIsolation.LevelAnnotation] = LevelOf(application, found).Text();
        var labels = PreviewInheritance.Labels(application, found);
        var policies = PreviewInheritance.Policies(state, parent, _name);
        if (found is not null)
            return
            [
                new Update(
                    found with
                    {
                        Metadata = found.Metadata with { Labels = labels, Annotations = annotations },
                    }
                ),
                .. policies,
            ];
        if (
            state.All<Namespace>(Namespace.KindName).Count(each => PreviewNames.ParentOf(each) == parent)
            >= PreviewNames.MaxPerApplication
        )
            throw new ApiException(
                403,
                "Forbidden",
                $"{parent} has {PreviewNames.MaxPerApplication} previews, which is the limit; remove one with `orch deploy --preview NAME --remove`"
            );

        return
        [
            new Create(
                new Namespace
                {
                    Metadata = new()
                    {
                        Name = _name,
                        Labels = labels,
                        Annotations = annotations,
                    },
                }
            ),
            .. from quota in state.In<ResourceQuota>(ResourceQuota.KindName, parent)
            select new Create(new ResourceQuota { Metadata = Beside(quota), Spec = quota.Spec }),
            .. from range in state.In<LimitRange>(LimitRange.KindName, parent)
            select new Create(new LimitRange { Metadata = Beside(range), Spec = range.Spec }),
            .. policies,
        ];
    }

    IsolationLevel LevelOf(Namespace application, Namespace? found)
    {
        var granted = NamespaceIsolation.OfNewPreviews(application);
        var level = found is null ? granted : NamespaceIsolation.Of(found);
        return AllowsInternet switch
        {
            false => IsolationLevel.Full,
            true when level == IsolationLevel.Full => MayLoosen || granted != IsolationLevel.Full
                ? IsolationLevel.Internet
                : throw new ApiException(
                    403,
                    "Forbidden",
                    $"--allow-internet needs an administrator, who can allow it for all previews with `orch isolation lift {parent} --previews --internet`"
                ),
            _ => level,
        };
    }

    ObjectMeta Beside(Resource original) => new() { Name = original.Name, Namespace = _name };

    Namespace Check(ClusterState state, long ttlSeconds)
    {
        if (!PreviewNames.IsValid(parent, preview))
            throw ApiException.BadRequest(
                $"a preview's name has lower-case letters, digits and -, and with {PreviewNames.NamespaceOf(parent, "")} before it at most 63 characters"
            );
        if (Branch.Length > MaxBranchLength || Branch.Any(char.IsControl))
            throw ApiException.BadRequest($"a branch's name has at most {MaxBranchLength} characters, on one line");
        if (ttlSeconds < 1 || ttlSeconds > PreviewNames.MaxTtl.TotalSeconds)
            throw ApiException.BadRequest($"a preview stays from one second to {PreviewNames.MaxTtl.TotalDays} days");
        var application = state.Find<Namespace>(Namespace.KindName, "", parent);
        if (application?.IsBeingDeleted() != false)
            throw new ApiException(404, "NotFound", $"namespace {parent} not found");
        return PreviewNames.ParentOf(application) is null
            ? application
            : throw ApiException.BadRequest($"namespace {parent} is a preview, and can't have previews of its own");
    }
}
