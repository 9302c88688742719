using System.Text.Json.Serialization.Metadata;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile;
using Orchestrator.ServerCore.Leading;
using Orchestrator.ServerCore.Peering;

namespace Orchestrator.Volumes.Backups;

/// <summary>The record of a <see cref="ClusterCopy"/>, and the writes that begin and end one. Pure.</summary>
/// <param name="Servers">Those of the original: their names and Raft endpoints.</param>
sealed record CopyOrigin(IReadOnlyDictionary<string, string> Servers) : IJsonRecord<CopyOrigin>
{
    static JsonTypeInfo<CopyOrigin> IJsonRecord<CopyOrigin>.Json => BackupJson.Default.CopyOrigin;

    /// <summary>In the series of the backups that a copy writes once it is activated.</summary>
    public const string SeriesMark = "copy-";

    public static CopyOrigin Of(ClusterState state) =>
        state.Read<CopyOrigin>(ClusterCopy.Key.Name) ?? new(ServersOf(state));

    public static Dictionary<string, string> ServersOf(ClusterState state) =>
        ServerInfo.All(state).ToDictionary(each => each.Name, each => each.Raft);

    /// <summary>Also undoes what agents would act on before the first controller has run.</summary>
    public static List<Operation> Mark(ClusterState state)
    {
        var runs = state
            .All<Job>(Job.KindName)
            .Where(job => job.Metadata.Controller()?.Kind == CronJob.KindName && !job.IsFinished())
            .ToList();
        return
        [
            state.Put(ClusterCopy.Key.Name, Of(state)),
            .. SuspendBackups(state),
            .. from service in state.All<Service>(Service.KindName)
            where service.Status.AnnouncedBy is not null
            select new UpdateStatus(service with { Status = service.Status with { AnnouncedBy = null } }),
            .. runs.SelectMany(job => state.ControlledBy<Pod>(Pod.KindName, job))
                .Select(pod => new Delete(pod.Key, GraceSeconds: 0)),
            .. runs.Select(job => new Delete(job.Key)),
        ];
    }

    public static IEnumerable<Operation> Activate(ClusterState state, DateTimeOffset now)
    {
        yield return new Delete(ClusterCopy.Key);
        if (BackupSettings.Of(state) is { } settings)
            yield return state.Put(
                BackupSettings.Name,
                settings with
                {
                    Id = SeriesMark + settings.Id.Replace(SeriesMark, ""),
                    Since = now,
                    Suspended = settings.Suspended && !settings.ResumesOnActivation,
                    ResumesOnActivation = false,
                }
            );
    }

    /// <summary>Also a server of 0.3, which knows no copies, obeys this.</summary>
    static IEnumerable<Operation> SuspendBackups(ClusterState state)
    {
        if (BackupSettings.Of(state) is not { } settings)
            yield break;
        yield return state.Put(
            BackupSettings.Name,
            settings with
            {
                Requested = 0,
                Suspended = true,
                ResumesOnActivation = settings.ResumesOnActivation || !settings.Suspended,
            }
        );
        yield return state.Put(
            BackupProgress.Name,
            BackupProgress.Of(state, settings) with
            {
                Run = null,
                Activity = null,
            }
        );
    }
}
