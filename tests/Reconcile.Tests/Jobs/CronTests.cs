using System.Globalization;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Jobs;

namespace Orchestrator.Reconcile.Tests.Jobs;

public sealed class CronTests
{
    // The 1st of January 2030 is a Tuesday.
    [Theory]
    [InlineData("0 3 1,15 * 1", "2030-01-01 03:00")]
    [InlineData("0 3 15 * 1", "2030-01-07 03:00")]
    [InlineData("0 3 3 * 1", "2030-01-03 03:00")]
    [InlineData("*/60 3/24 15 * *", "2030-01-15 03:00")]
    [InlineData("@every 49h30m", "2030-01-03 01:30")]
    [InlineData("0 3 15 * *", "2030-01-15 03:00")]
    [InlineData("0 3 * * 1", "2030-01-07 03:00")]
    [InlineData("@yearly", "2031-01-01 00:00")]
    public void Either_of_a_day_of_the_month_and_a_day_of_the_week_is_enough(string schedule, string next)
    {
        CronJob cron = new()
        {
            Metadata = new ObjectMeta { Name = "it", Namespace = "default", Uid = "it", CreationTimestamp = Given.Now },
            Spec = new CronJobSpec { Schedule = schedule, JobTemplate = new JobTemplate() },
        };
        var plan = CronJobReconciler.Reconcile(Given.State(cron), cron, Given.Now, new Ids(1));
        Assert.Equal(next, plan.NextCheck?.ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture));
    }
}
