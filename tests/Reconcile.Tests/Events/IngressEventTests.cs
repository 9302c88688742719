using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Reconcile.Certificates;
using Orchestrator.Reconcile.Events;

namespace Orchestrator.Reconcile.Tests.Events;

public sealed class IngressEventTests
{
    [Theory]
    [InlineData(IngressStatus.Served, false, "NotAll", "Warning NotServed: why")]
    [InlineData(IngressStatus.Served, true, "Served", "")]
    [InlineData(CertificateConditions.Ready, false, "Pending", "")]
    [InlineData(CertificateConditions.Ready, false, "Failed", "Warning CertificateFailed: why")]
    [InlineData(CertificateConditions.Ready, true, "Issued", "Normal CertificateIssued: why")]
    public void A_changed_condition_is_reported_once(string type, bool holds, string reason, string expected)
    {
        var status = holds ? ConditionStatus.True : ConditionStatus.False;
        Condition condition = new()
        {
            Type = type,
            Status = status,
            Reason = reason,
            Message = "why",
        };
        Ingress ingress = new() { Status = new() { Conditions = [condition] } };

        var events = IngressEvents
            .Of(new Ingress(), ingress)
            .Select(each => $"{each.Type} {each.Reason}: {each.Message}");

        Assert.Equal(expected, string.Concat(events));
        Assert.Empty(IngressEvents.Of(ingress, ingress));
    }
}
