using Orchestrator.Contracts;
using Orchestrator.Diagnosis;
using Orchestrator.Diagnosis.Alerts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.ControlPlane.Alerts;

/// <summary>Receivers, silences and alerts as gRPC messages.</summary>
static class AlertMessages
{
    public static AlertList List(ClusterState state, DateTimeOffset now)
    {
        var settings = AlertRecords.Settings(state);
        var alerts =
            from alert in AlertRecords.Alerts(state)
            where alert.EndsAt is null
            orderby alert.StartsAt
            select new FiringAlert
            {
                Labels = Labels(alert.Key.Name, alert.Key.Subject),
                StartUnixMilliseconds = alert.StartsAt.ToUnixTimeMilliseconds(),
                Cause = alert.Content.Cause,
                Silenced = settings.IsSilenced(alert.Key, now),
                Notified =
                {
                    settings.Receivers.Where(each => alert.Notified.Contains(each.Id)).Select(each => each.Name),
                },
            };
        return new()
        {
            Receivers = { settings.Receivers.Select(Of) },
            Silences = { settings.Silences.Where(each => each.EndsAt > now).Select(Of) },
            Alerts = { alerts },
        };
    }

    public static AlertReceiver Of(Receiver receiver) =>
        new()
        {
            Name = receiver.Name,
            Format = receiver.Format,
            Logs = receiver.SendsLogs,
            Cluster = receiver.Cluster,
            Failure = receiver.Failure ?? "",
        };

    public static AlertSilence Of(Silence silence) =>
        new()
        {
            Id = silence.Id,
            Labels = Labels(silence.AlertName, silence.Subject),
            EndUnixMilliseconds = silence.EndsAt.ToUnixTimeMilliseconds(),
            Author = silence.Author,
            Comment = silence.Comment,
        };

    public static ServerCheckProblem Of(Finding finding) =>
        new()
        {
            Labels = Labels(finding.AlertName ?? "", finding.Subject),
            Summary = finding.Summary,
            Advice = finding.Advice ?? "",
        };

    static AlertLabels Labels(string alert, ResourceKey subject) =>
        new()
        {
            Alert = alert,
            Kind = subject.Kind,
            Namespace = subject.Namespace,
            Name = subject.Name,
        };
}
