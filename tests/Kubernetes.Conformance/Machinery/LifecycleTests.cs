using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Orchestrator.Kubernetes.Conformance.Machinery;

/// <summary>
/// Every verb on a kind. A row has the kind, the object, and what is changed by a patch, an update, a patch of the
/// status and an update of the status. In them $0 is a unique name, $1 a pod template, $2 a CSR and $3 the time.
/// </summary>
public sealed class LifecycleTests : ConformanceTest
{
    const string Condition = "status: 'True', reason: Test, message: text, lastTransitionTime: '2025-01-01T00:00:00Z'";
    const string Patched = $"status.conditions: [{{type: Patched, {Condition}}}]";
    const string Updated = $"status.conditions: [{{type: Updated, {Condition}}}]";

    [ApiTest]
    [Row(
        ["Priority and Fairness FlowSchema API"],
        "flowcontrol.apiserver.k8s.io/v1 FlowSchema cluster",
        "spec: {matchingPrecedence: 9000, priorityLevelConfiguration.name: global-default}",
        "spec.matchingPrecedence: 9001",
        "spec.matchingPrecedence: 9002",
        Patched,
        Updated
    )]
    [Row(
        ["Priority and Fairness PriorityLevelConfiguration API"],
        "flowcontrol.apiserver.k8s.io/v1 PriorityLevelConfiguration cluster",
        "spec: {type: Limited, limited: {nominalConcurrencyShares: 2, limitResponse.type: Reject}}",
        "spec.limited.nominalConcurrencyShares: 3",
        "spec.limited.nominalConcurrencyShares: 4",
        Patched,
        Updated
    )]
    [Row(
        ["ValidatingAdmissionPolicy API"],
        "admissionregistration.k8s.io/v1 ValidatingAdmissionPolicy cluster",
        """
            spec: {validations: [{expression: 'true'}],
              matchConstraints.resourceRules: [{operations: [CREATE], apiGroups: [''], apiVersions: [v1], resources: [pods]}]}
            """,
        "spec.failurePolicy: Ignore",
        "spec.failurePolicy: Fail",
        Patched,
        Updated
    )]
    [Row(
        ["ValidatingadmissionPolicyBinding API"],
        "admissionregistration.k8s.io/v1 ValidatingAdmissionPolicyBinding cluster",
        "spec: {policyName: $0, validationActions: [Deny]}",
        "spec.validationActions: [Warn]",
        "spec.validationActions: [Audit]"
    )]
    [Row(
        ["ResourceQuota, update and delete", "ResourceQuota, manage lifecycle of a ResourceQuota"],
        "v1 ResourceQuota",
        "spec.hard: {cpu: '1', memory: 500Mi}",
        "spec.hard.memory: 750Mi",
        "spec.hard: {cpu: '2', memory: 1Gi}"
    )]
    [Row(
        ["CronJob API Operations"],
        "batch/v1 CronJob",
        "spec: {schedule: '0 0 1 1 *', suspend: true, jobTemplate.spec.template: $1}",
        "spec.concurrencyPolicy: Forbid",
        "spec.schedule: '0 0 2 1 *'",
        "status.lastScheduleTime: '2025-01-01T00:00:00Z'",
        "status.lastScheduleTime: '2025-01-02T00:00:00Z'"
    )]
    [Row(["Jobs, manage lifecycle"], "batch/v1 Job", "spec: {suspend: true, template: $1}")]
    [Row(
        [
            "PodDisruptionBudget: list and delete collection",
            "PodDisruptionBudget: create, update, patch, and delete object",
        ],
        "policy/v1 PodDisruptionBudget",
        "spec: {minAvailable: '1%', selector.matchLabels.app: web}",
        "spec.minAvailable: '2%'",
        "spec.minAvailable: 3",
        Patched,
        Updated
    )]
    [Row(
        ["ServiceAccount lifecycle test", "ServiceAccount, update a ServiceAccount"],
        "v1 ServiceAccount",
        "",
        "automountServiceAccountToken: false",
        "automountServiceAccountToken: true"
    )]
    [Row(
        [
            "New Event resource lifecycle, testing a list of events",
            "New Event resource lifecycle, testing a single event",
        ],
        "events.k8s.io/v1 Event",
        """
            regarding.namespace: $0, eventTime: $3, note: text, action: Do, reason: Test, type: Normal,
            reportingController: example.com/test, reportingInstance: test
            """,
        "series: {count: 2, lastObservedTime: $3}",
        "series.count: 100"
    )]
    [Row(
        ["Event, delete a collection", "Event, manage lifecycle of an Event"],
        "v1 Event",
        "involvedObject.namespace: $0, message: text, reason: Test, type: Normal, count: 1",
        "message: patched",
        "series: {count: 100, lastObservedTime: $3}"
    )]
    [Row(
        ["EndpointSlice API | operations"],
        "discovery.k8s.io/v1 EndpointSlice",
        "addressType: IPv4, endpoints: [{addresses: [192.0.2.1, 192.0.2.3]}]",
        "endpoints: [{addresses: [192.0.2.2]}]",
        "ports: [{name: http, port: 81}]"
    )]
    [Row(
        ["Ingress API"],
        "networking.k8s.io/v1 Ingress",
        "spec: {ingressClassName: other, defaultBackend.service: {name: web, port.number: 80}}",
        "spec.defaultBackend.service.name: patched",
        "spec.defaultBackend.service.name: updated",
        "status.loadBalancer.ingress: [{ip: 192.0.2.1}]",
        "status.loadBalancer.ingress: [{ip: 192.0.2.2}]"
    )]
    [Row(["IngressClass API"], "networking.k8s.io/v1 IngressClass cluster", "spec.controller: example.com/other")]
    [Row(
        ["IPAddress API"],
        "networking.k8s.io/v1 IPAddress cluster",
        "spec.parentRef: {group: example.com, resource: widgets, name: $0}"
    )]
    [Row(
        ["Service, complete ServiceStatus lifecycle", "Service, deletes a collection of services"],
        "v1 Service",
        "spec: {type: LoadBalancer, loadBalancerClass: example.com/other, ports: [{port: 80}]}",
        "",
        "",
        "status.loadBalancer.ingress: [{ip: 192.0.2.1}]",
        Updated
    )]
    [Row(
        ["Endpoint resource lifecycle"],
        "v1 Endpoints",
        "subsets: [{addresses: [{ip: 192.0.2.1}], ports: [{name: http, port: 80}]}]",
        "subsets: [{addresses: [{ip: 192.0.2.2}], ports: [{name: http, port: 8080}]}]"
    )]
    [Row(["ConfigMap lifecycle"], "v1 ConfigMap", "data.key: one", "data.key: two", "data.key: three")]
    [Row(["Secret patching"], "v1 Secret", "data.key: b25l", "data.key: dHdv")]
    [Row(
        ["lease API should be available"],
        "coordination.k8s.io/v1 Lease",
        "spec: {holderIdentity: one, leaseDurationSeconds: 30, acquireTime: $3, renewTime: $3, leaseTransitions: 0}",
        "spec: {holderIdentity: two, leaseTransitions: 1}",
        "spec: {holderIdentity: three, leaseDurationSeconds: 60}"
    )]
    [Row(
        ["PodTemplate, delete a collection", "PodTemplate, replace", "PodTemplate lifecycle"],
        "v1 PodTemplate",
        "template: $1",
        "template.spec.hostname: patched"
    )]
    [Row(
        ["CSIInlineVolumes should support Pods with inline volumes"],
        "v1 Pod",
        """
            spec: {nodeSelector: {no-such-label: x}, volumes: [{name: data, csi.driver: csi.example.com}],
              containers: [{name: main, image: 'conformance:1', volumeMounts: [{name: data, mountPath: /data}]}]}
            """
    )]
    [Row(["RuntimeClass API"], "node.k8s.io/v1 RuntimeClass cluster", "handler: runc")]
    [Row(["CSIDriver, lifecycle"], "storage.k8s.io/v1 CSIDriver cluster", "spec.volumeLifecycleModes: [Ephemeral]")]
    [Row(
        ["CSINode, lifecycle"],
        "storage.k8s.io/v1 CSINode cluster",
        "spec.drivers: [{name: csi.example.com, nodeID: one}]"
    )]
    [Row(
        ["CSIStorageCapacity API"],
        "storage.k8s.io/v1 CSIStorageCapacity",
        "storageClassName: $0, capacity: 1Gi",
        "capacity: 2Gi",
        "capacity: 3Gi"
    )]
    [Row(["StorageClass, lifecycle"], "storage.k8s.io/v1 StorageClass cluster", "provisioner: csi.example.com")]
    [Row(
        ["VolumeAttachment, apply changes to a volumeattachment status", "VolumeAttachment, lifecycle"],
        "storage.k8s.io/v1 VolumeAttachment cluster",
        "spec: {attacher: csi.example.com, nodeName: $0, source.persistentVolumeName: $0}",
        "",
        "",
        "status.attached: true",
        "status.attached: false"
    )]
    public Task A_kind_supports_every_verb(string kind, string body, params string[] changes) =>
        RunAsync(Kind.Of(kind), body, changes);

    [ApiTest(Serial = true)]
    [Row(["Node, resource lifecycle"], "v1 Node cluster", "spec.unschedulable: true")]
    [Row(
        ["ServiceCIDR API"],
        "networking.k8s.io/v1 ServiceCIDR cluster",
        "spec.cidrs: [203.0.113.0/24]",
        "",
        "",
        Patched,
        Updated
    )]
    public Task A_kind_that_affects_others_supports_every_verb(string kind, string body, params string[] changes) =>
        RunAsync(Kind.Of(kind), body, changes);

    [ApiTest("PersistentVolumes(Claims), apply changes to a pv/pvc status", "PersistentVolumes(Claims), lifecycle")]
    public async Task Volumes_and_claims_support_every_verb()
    {
        await RunAsync(
            Kind.Of("v1 PersistentVolume cluster"),
            "spec: {capacity.storage: 1Gi, accessModes: [ReadWriteOnce], storageClassName: $0, csi: {driver: csi.example.com, volumeHandle: $0}}",
            ["", "", "status: {reason: Patched, message: one}", "status: {reason: Updated, message: two}"],
            "status.phase: Available"
        );
        await RunAsync(
            Kind.Of("v1 PersistentVolumeClaim"),
            "spec: {resources.requests.storage: 1Gi, accessModes: [ReadWriteOnce], storageClassName: $0}",
            ["", "", Patched, Updated],
            "status.phase: Pending"
        );
    }

    [ApiTest("CertificateSigningRequest API")]
    public async Task Signing_requests_support_every_verb_and_approval()
    {
        const string Body = "spec: {request: $2, signerName: example.com/test, usages: [digital signature]}";
        var kind = Kind.Of("certificates.k8s.io/v1 CertificateSigningRequest cluster");
        await RunAsync(kind, Body, ["", "", Patched, Updated]);
        await DiscoveredAsync(kind, "approval");
        var approval = (await CreateAsync(kind, Namespace, Body, Arguments())).Sub("approval");
        await approval.PatchAsync(Patched);
        await approval.UpdateAsync($"status.conditions: [{{type: Approved, {Condition}}}]");
        await approval.ExpectAsync("status.conditions: [{type: Approved}]");
    }

    async Task RunAsync(Kind kind, string body, string[] changes, string initialStatus = "")
    {
        var arguments = Arguments();
        var (patch, update) = (changes.ElementAtOrDefault(0), changes.ElementAtOrDefault(1));
        await DiscoveredAsync(kind, changes.Length > 2 ? ["status"] : []);
        Assert.Empty(await ListEverywhereAsync(kind, Mine));
        using var watch = await WatchAsync(kind, Mine);
        using var everywhere = await Api.WatchAsync($"{kind.PathIn(null)}?watch=true&{Mine}");

        var first = await CreateOneAsync(1, "single");
        Resource[] bulk = [await CreateOneAsync(2, "bulk"), await CreateOneAsync(3, "bulk")];
        await everywhere.ExpectAsync("ADDED");
        await watch.UntilAsync("ADDED", "metadata.uid: $0", first.Created.Uid());
        (await first.ExpectAsync(body, arguments)).Shows(
            "metadata: {name: $0, uid: $1}",
            first.Name,
            first.Created.Uid()
        );
        Assert.Equal([first.Name, bulk[0].Name, bulk[1].Name], (await ListAsync(kind, Mine)).Names());
        Assert.Equal(3, (await ListEverywhereAsync(kind, Mine)).Count);

        patch = $"metadata: {{labels.patched: 'yes', annotations.patched: 'yes'}}, {patch}";
        (await TryCreateAsync(kind, first.Name, body, arguments)).Rejected(409);
        await first.MergeAsync("metadata.labels.merged: 'yes'");
        await first.PatchAsync(patch, arguments);
        await first.ExpectAsync(patch, arguments);
        await watch.UntilAsync("MODIFIED", patch, arguments);
        Assert.Single(await ListEverywhereAsync(kind, $"{Mine},patched=yes")).Shows(patch, arguments);
        update = $"metadata: {{labels.updated: 'yes', annotations.updated: 'yes'}}, {update}";
        await first.UpdateAsync(update, arguments);
        await first.ExpectAsync(update, arguments);

        if (changes is [_, _, var statusPatch, var statusUpdate])
        {
            await first.Status.UntilAsync(initialStatus);
            await first.Status.PatchAsync(statusPatch);
            await first.Status.ExpectAsync(statusPatch);
            await first.Status.UpdateAsync(statusUpdate);
            await first.ExpectAsync(statusUpdate);
        }

        await DeleteCollectionAsync(kind, $"{Mine},group=bulk");
        Assert.Equal([first.Name], (await UntilCountAsync(kind, 1, Mine)).Names());
        await first.DeleteAsync();
        await watch.UntilAsync("DELETED", "metadata.uid: $0", first.Created.Uid());
        await first.GoneAsync();

        // After a deletion, Kubernetes' controller deletes the Endpoints of that name again if no Service has it.
        var replacement = await CreateOneAsync((byte)(kind.Name == "Endpoints" ? 4 : 1), "single");
        await replacement.UpdateAsync("metadata.labels.updated: again");
        await DeleteCollectionAsync(kind, Mine);
        await UntilCountAsync(kind, 0, Mine);

        Task<Resource> CreateOneAsync(byte number, string group) =>
            CreateAsync(
                kind,
                kind.Name == "IPAddress" ? $"{new IPAddress([198, 51, 100, number])}" : $"{Namespace}-{number}",
                $"metadata.labels.group: {group}, {body}",
                arguments
            );
    }

    object[] Arguments()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256).CreateSigningRequestPem();
        return
        [
            Namespace,
            Template("web", PodSpec(Serve, "restartPolicy: Never")),
            Base64(request),
            $"{DateTime.UtcNow:s}.123456Z",
        ];
    }
}
