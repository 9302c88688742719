using System.Globalization;
using Orchestrator.Contracts;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Containers;

namespace Orchestrator.NodeAgent.Logs.History;

/// <summary>One run of a container whose log files are still in its pod's directory.</summary>
/// <param name="Path">The newest file. Rotated ones have a number behind it.</param>
sealed record LogRun(LogSource Source, string Path)
{
    /// <summary>Shims keep five files, so each rotation drops the one with this suffix.</summary>
    const string OldestSuffix = ".4";

    public ulong Stream { get; } = Segment.HashOfStream(Source.Uid, Source.Container, Source.Instance);

    public uint Workload => Segment.HashOfWorkload(Source.Workload);

    public bool MayHaveDroppedFiles => new FileInfo(Path + OldestSuffix) is { Exists: true, Length: > 0 };

    /// <summary>Those that may be archived, searched and exported.</summary>
    public static List<LogRun> Kept(PodPlaces places, Pod pod) =>
        All(places, pod).FindAll(run => pod.IsArchived(run.Source.Container));

    /// <summary>The runs of a pod that have a file.</summary>
    public static List<LogRun> All(PodPlaces places, Pod pod)
    {
        var source = SourceOf(pod);
        List<LogRun> runs = [];
        foreach (var container in List(Directory.GetDirectories, places.LogsOf(source.Uid)))
        {
            var name = System.IO.Path.GetFileName(container);
            foreach (
                var number in List(Directory.GetFiles, container)
                    .Select(file => System.IO.Path.GetFileName(file).Split('.')[0])
                    .Distinct()
            )
            {
                if (int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var instance))
                    runs.Add(
                        new(
                            new(source) { Container = name, Instance = instance },
                            places.LogOf(source.Uid, name, instance)
                        )
                    );
            }
        }

        return runs;
    }

    public static LogSource SourceOf(Pod pod) =>
        new()
        {
            Namespace = pod.Namespace,
            Pod = pod.Name,
            Uid = pod.Metadata.Uid ?? "",
            Owner = PodWorkloads.OwnerOf(pod) is { } owner ? $"{owner.Kind}/{owner.Name}" : "",
            Workload = PodWorkloads.Of(pod) is var workload ? $"{workload.Kind}/{workload.Name}" : "",
            Labels = { pod.Metadata.Labels.ToDictionary() },
            CreatedMilliseconds = pod.Metadata.CreationTimestamp?.ToUnixTimeMilliseconds() ?? 0,
        };

    public List<LiveLog> Open(CriParser parser) => LiveLog.Open(Path, Stream, parser);

    static string[] List(Func<string, string[]> list, string directory)
    {
        try
        {
            return Directory.Exists(directory) ? list(directory) : [];
        }
        catch (DirectoryNotFoundException)
        {
            return []; // the pod was just removed, so its logs are archived
        }
    }
}
