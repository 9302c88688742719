using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Access;
using Orchestrator.Contracts;
using Orchestrator.ControlPlane.Metrics;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Class = Orchestrator.Contracts.SummaryQuery.Types.Class;

namespace Orchestrator.ControlPlane.Telemetry;

/// <summary>What one caller may read of the past: what it may read now, since the namespace was created.</summary>
sealed class TelemetryAccess(ClusterState state, ResourceRegistry registry, Caller caller)
{
    readonly Visibility _visible = new(state, registry, caller);
    readonly Dictionary<(string, string), long> _metrics = [];

    /// <summary>The same as for the live metrics.</summary>
    public RequestAttributes RightFor(SeriesKey series) =>
        series switch
        {
            { Class: Class.Nodes } or { Kind: ObjectName.ClusterKind } => new("list", "metrics.k8s.io", "nodes"),
            { Class: Class.Volumes or Class.Routes } => registry.FindByStorageName(series.Kind) is { } kind
                ? new("list", kind, series.Namespace)
                : RequestAttributes.Everything,
            _ => new("list", "metrics.k8s.io", "pods", series.Namespace),
        };

    /// <summary>The earliest time that a right reaches, in Unix milliseconds; the maximum if the caller lacks it.</summary>
    public long StartOf(RequestAttributes right) =>
        Authorization.Allows(state, caller, right with { Namespace = "" }) ? 0
        : Authorization.Allows(state, caller, right) ? CreationOf(right.Namespace)
        : long.MaxValue;

    public long StartOf(SeriesKey series) =>
        _metrics.TryGetValue((series.Kind, series.Namespace), out var start)
            ? start
            : _metrics[(series.Kind, series.Namespace)] = StartOf(RightFor(series));

    /// <summary>A mark without what the caller may not read of it; null if that is all.</summary>
    public TimeMark? Filter(TimeMark? mark)
    {
        if (mark?.Object is null || !Shows(mark.Object, mark.Milliseconds))
            return null;
        if (mark.Changed is not null && !Shows(mark.Changed, mark.Milliseconds))
            (mark.Author, mark.Changed) = ("", mark.Object);
        else
            return mark;
        mark.Fields.Clear();
        return mark;
    }

    /// <summary>The same for an incident. Of a machine's problem, a team learns only that it affected them.</summary>
    public Incident? Filter(Incident incident)
    {
        var affected = incident.Affected.Where(each => Shows(each, incident.StartMilliseconds)).ToList();
        if (!Shows(incident.Subject, incident.StartMilliseconds))
        {
            if (affected.Count == 0)
                return null;
            incident.Subject = new() { Kind = incident.Subject.Kind };
            incident.Summary = "has a problem that you may not read";
            incident.Causes.Clear();
        }

        incident.Affected.Clear();
        incident.Affected.AddRange(affected);
        incident.Change = Filter(incident.Change);
        return incident;
    }

    // Problems quote the state of pods, and those of servers and registries count as the nodes'.
    bool Shows(ObjectName subject, long milliseconds)
    {
        if (subject.Namespace is "")
            return _visible.Lists(Node.KindName, "")
                && (registry.FindByStorageName(subject.Kind) is null || _visible.Lists(subject.Kind, ""));
        var kind =
            subject.Kind == Namespace.KindName || registry.FindByStorageName(subject.Kind) is null
                ? Pod.KindName
                : subject.Kind;
        return _visible.Lists(Pod.KindName, subject.Namespace)
            && _visible.Lists(kind, subject.Namespace)
            && (_visible.Lists(kind, "") || milliseconds >= CreationOf(subject.Namespace));
    }

    long CreationOf(string @namespace) =>
        state.Find(new(Namespace.KindName, "", @namespace))?.Metadata.CreationTimestamp?.ToUnixTimeMilliseconds() ?? 0;
}
