using System.Text.Json.Nodes;
using Orchestrator.Compose.Loading;
using Orchestrator.Manifests.Validation;

namespace Orchestrator.Compose.Conversion;

/// <summary>Converts <c>x-schedule</c>, which makes a service a CronJob under <c>orch deploy</c>.</summary>
static class Schedules
{
    /// <summary>Reports what can't be combined with the key. Call it for every service, after its health check.</summary>
    public static void Convert(PodDraft pod)
    {
        var (service, schedule) = (pod.Service, pod.Source[Schema.ScheduleKey]);
        if (!schedule.Exists)
            return;
        schedule.Accept();
        if (!service.IsScheduled)
        {
            if (!service.IsOneOff)
                schedule.Warn(
                    "has no effect: the service starts now, as under Docker; `orch deploy` follows schedules"
                );
            return;
        }

        Check(schedule);
        if (service.Deploy["mode"] is { Text: not (null or "replicated") } mode)
            mode.Error($"can't be combined with {Schema.ScheduleKey}");
        if (pod.Project.Traefik.IsEnabled(service) && TraefikLabels.ObjectsOf(service, "routers").Any())
            pod.Source["labels"]
                .Error($"a service with {Schema.ScheduleKey} gets no requests; remove Traefik's labels");
        if (service.Restart is Restart.Always)
            service.RestartSetting.Warn("has no effect on a scheduled service; on-failure:COUNT repeats a failed run");
        if (service.HasHealthCheck)
            pod.Source["healthcheck"].Warn("has no effect on a scheduled service");
        // The image's HEALTHCHECK is meant for its server, and would end a long run.
        pod.Container.Remove("readinessProbe");
        pod.Container.Remove("livenessProbe");
    }

    /// <param name="job">The spec of each run.</param>
    public static JsonObject SpecOf(PodDraft pod, JsonObject job)
    {
        var schedule = pod.Source[Schema.ScheduleKey];
        var labels = Json.Object(("labels", Json.Map(pod.Project.LabelsOf(pod.Service))));
        return new JsonObject().Set(
            ("schedule", CronOf(schedule).Text),
            ("timeZone", schedule["timezone"].Text),
            ("concurrencyPolicy", "Forbid"),
            ("suspend", Json.Flag(pod.Service.Replicas == 0)),
            ("jobTemplate", Json.Object(("metadata", labels), ("spec", job)))
        );
    }

    static Setting CronOf(Setting schedule) => schedule["cron"].Exists ? schedule["cron"] : schedule;

    static void Check(Setting schedule)
    {
        foreach (var other in schedule.Entries.Where(each => each.Name is not ("cron" or "timezone")))
            other.Error("unknown key; a schedule has cron and timezone");
        var (cron, zone) = (CronOf(schedule), schedule["timezone"]);
        if (cron.Text is not { } text)
            cron.Error("expected a schedule such as \"0 3 * * *\", or a mapping with cron and timezone");
        else if (text.Contains("TZ=", StringComparison.Ordinal))
            cron.Error("a time zone has its own key; write {cron: \"0 3 * * *\", timezone: Europe/Berlin}");
        else if (CronSchedule.Problem(text) is { } problem)
            cron.Error($"invalid schedule \"{text}\": {problem}");
        if (zone.Exists && !CronSchedule.IsZone(zone.Text ?? ""))
            zone.Error("unknown time zone; use a name such as Europe/Berlin or Etc/UTC");
    }
}
