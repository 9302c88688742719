using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose.Deploy;
using Orchestrator.Manifests;
using Orchestrator.Model.Meta;

namespace Orchestrator.Cli.Commands.Applications.Deploy;

/// <summary>
/// An application's releases as one run reads and changes them. The state is written in one transaction with the
/// application's objects, so that an interrupted run leaves a true one.
/// </summary>
/// <param name="found">Null before the first deploy.</param>
sealed class ReleaseStore(ProjectObjects objects, DeployState? found)
{
    readonly string _run = Guid.NewGuid().ToString("N");
    readonly ReleaseSecrets _secrets = new(objects);

    /// <summary>Releases that have a number, and go with the next write.</summary>
    readonly List<ManifestObject> _unwritten = [];

    /// <summary>What ran without a number, oldest first.</summary>
    List<Release> _adopted = [];

    List<ReleaseSummary> _recovered = [];

    public ProjectObjects Objects => objects;

    /// <summary>As it was last read or written.</summary>
    public DeployState? State { get; private set; } = found;

    /// <summary>The release that a new one replaces; null if there is none. <see cref="LoadLastAsync"/> sets it.</summary>
    public Release? Last { get; private set; }

    /// <summary>Until then a newcomer still corrects the local files, and expects that to count.</summary>
    public bool HasNeverWorked => _adopted.Count == 0 && Summaries.All(each => each.Status == ReleaseStatus.Failed);

    /// <summary>With those that get their number from this run.</summary>
    public IReadOnlyList<ReleaseSummary> Summaries =>
        [.. State?.Releases ?? [], .. _recovered, .. _adopted.Select(each => each.Summary).OfType<ReleaseSummary>()];

    public static async Task<ReleaseStore> OpenAsync(ProjectObjects objects, CancellationToken token) =>
        new(objects, await DeployState.ReadAsync(objects, token));

    public async Task RefreshAsync(CancellationToken token) => State = await DeployState.ReadAsync(objects, token);

    /// <summary>Whether another run has written since this one read or wrote.</summary>
    public async Task<bool> IsOvertakenAsync(CancellationToken token) =>
        (await DeployState.ReadAsync(objects, token))?.Run != State?.Run;

    public bool HasWritten => State?.Run == _run;

    /// <summary>Reads the current release. Objects that belong to none, as those of <c>compose up</c>, stand for it.</summary>
    public async Task<Release?> LoadLastAsync(CancellationToken token)
    {
        (_adopted, _recovered) = ([], []);
        if (State?.Current is { } current && await _secrets.ReadAsync(current, token) is { } stored)
            return Last = stored;
        Release? newest = null;
        foreach (var number in State is { Releases.Count: > 0 } ? [] : await _secrets.NumbersAsync(token))
        {
            if (await _secrets.ReadAsync(number, token) is not { Summary: { } summary } release)
                continue;
            _recovered.Add(summary with { Status = ReleaseStatus.Unknown });
            newest = release;
        }

        var live = await objects.AllAsync(token);
        if (!live.Exists(Release.Includes))
            return Last = newest;
        if (State?.Previous is { } previous)
            Adopt(WithContent(previous, live), "found as the release before");
        var running = Release.Of(State?.Settings ?? newest?.Settings ?? new(), live);
        return Last = Adopt(running with { Variables = newest?.Variables ?? new() }, "found running");
    }

    /// <summary>The release whose pods serve: not one that the cluster took back after its run was interrupted.</summary>
    /// <exception cref="CliException">There is none with its source.</exception>
    public async Task<Release> ServingAsync(CancellationToken token)
    {
        var release =
            State is { IsFinished: false, Replaced: { } replaced }
            && (await objects.AllAsync(token)).Exists(ReleaseProgress.IsRolledBack)
                ? await ReadAsync(replaced, token)
                : await LoadLastAsync(token);
        return release is { Source: not null }
            ? release
            : throw new CliException(
                release is null
                    ? $"{objects.Project} has no release in namespace {objects.Namespace}; `orch deploy` makes the first, and imports .env"
                    : $"the cluster does not have the files and variables of {objects.Project}; run `orch deploy` once in the folder that has them"
            );
    }

    /// <exception cref="CliException">It is not kept.</exception>
    public async Task<Release> ReadAsync(int number, CancellationToken token) =>
        _adopted.Find(each => each.Summary?.Number == number)
        ?? (Summaries.Any(each => each.Number == number) ? await _secrets.ReadAsync(number, token) : null)
        ?? throw new CliException($"{objects.Project} does not keep release {number}; see `orch app releases`");

    public ReleaseSummary NewSummary(string description) =>
        new(
            (Summaries.Max(each => (int?)each.Number) ?? 0) + 1,
            TimeProvider.System.GetUtcNow(),
            objects.Cluster.User ?? Environment.UserName,
            description
        );

    /// <summary>Gets a release ready to go with the next write.</summary>
    /// <returns>The state for that write, in which the release has yet to become the current one.</returns>
    public async Task<DeployState> BeginAsync(Release release, ReleaseSummary summary, CancellationToken token)
    {
        summary = release.Describe(summary);
        foreach (var each in _adopted.Append(release with { Summary = summary }))
            _unwritten.Add(await _secrets.PrepareAsync(each.Summary?.Number ?? 0, each, token));
        var replaced = Last?.Summary?.Number;
        return new(release.Settings, _run, IsFinished: false)
        {
            Releases = [.. Summaries, summary],
            Current = replaced,
            Replaced = replaced,
        };
    }

    /// <returns>What has changed or gets new pods; null after an error, which is in the diagnostics.</returns>
    public async Task<HashSet<ResourceKey>?> WriteAsync(
        ProjectApply apply,
        IReadOnlyList<ManifestObject> manifests,
        DeployState state,
        CancellationToken token
    )
    {
        state = state with { Run = _run };
        var changed = await apply.WriteAsync(
            manifests,
            [.. _unwritten, state.ToManifest(objects.Project, objects.Namespace)],
            token
        );
        if (changed is null)
            return null;
        _unwritten.Clear();
        (State, _adopted, _recovered) = (state, [], []);
        return changed;
    }

    /// <summary>Writes the state alone and deletes the releases beyond the limits, unless another run has begun.</summary>
    public async Task SaveAsync(DeployState state, CancellationToken token)
    {
        if (await IsOvertakenAsync(token))
            return;
        foreach (var expired in state.Expired)
            await _secrets.DeleteAsync(expired.Number, token);
        state = state with { Releases = [.. state.Releases.Except(state.Expired)] };
        await objects.ApplyAsync([state.ToManifest(objects.Project, objects.Namespace).Written], token);
        State = state;
    }

    /// <summary>Release 0.4 left its Secrets in the cluster, for one more deploy.</summary>
    Release WithContent(Release release, List<Resource> live) =>
        Release.Of(
            release.Settings,
            ReleaseConverter
                .Again(release, objects.Namespace, [], new())
                .Concat(Release.Applied(live.Where(each => !Release.Includes(each))))
        );

    Release Adopt(Release release, string description)
    {
        var summary = NewSummary(description) with { Author = "", Status = ReleaseStatus.Succeeded };
        _adopted.Add(release with { Summary = release.Describe(summary) });
        return _adopted[^1];
    }
}
