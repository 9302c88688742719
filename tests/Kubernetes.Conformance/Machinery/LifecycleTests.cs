using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Orchestrator.Kubernetes.Conformance.Machinery;

/// <summary>
/// Every verb on a kind. A row has the kind, the object, and what is changed by a patch, an update, a patch of the
/// status and an update of the status. In them $0 is a unique name, $1 a pod template, $2 a CSR, $3 a time
/// and $4 a node.
/// </summary>
public sealed class LifecycleTests : ConformanceTest
{
    const string Condition = "status: 'True', reason: Test, message: text, lastTransitionTime: '2025-01-01T00:00:00Z'";
    const string Patched = $"status.conditions: [{{type: Patched, {Condition}}}]";
    const string Updated = $"status.conditions: [{{type: Updated, {Condition}}}]";
    const string CoreEvent = "involvedObject.namespace: $0, message: text, reason: Test, type: Normal, count: 1";
    const string NewEvent = """
        regarding.namespace: $0, eventTime: $3, note: text, action: Do, reason: Test, type: Normal,
        reportingController: tester, reportingInstance: test
        """;

    [ApiTest]
    [Row(
        ["Priority and Fairness FlowSchema API"],
        "flowcontrol.apiserver.k8s.io/v1 FlowSchema cluster",
        "spec: {matchingPrecedence: 9000, priorityLevelConfiguration.name: global-default}",
        "spec.matchingPrecedence: 9001",
        "spec.matchingPrecedence: 9002",
        "status.conditions: [{type: Patched, status: 'False'}]",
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
        "metadata.annotations.with: status, status.lastScheduleTime: '2025-01-01T00:00:00Z'",
        "status.lastScheduleTime: '2025-01-02T00:00:00Z'"
    )]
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
        ["New Event resource lifecycle, testing a list of events"],
        "events.k8s.io/v1 Event",
        NewEvent,
        "series: {count: 2, lastObservedTime: $3}",
        "series.count: 100"
    )]
    [Row(
        ["Event, delete a collection"],
        "v1 Event",
        CoreEvent,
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
        "spec: {rules: [{host: a.example.com}], defaultBackend.service: {name: web, port.number: 80}}",
        "spec.defaultBackend.service.name: patched",
        "spec.defaultBackend.service.name: updated",
        "metadata.annotations.with: status, status.loadBalancer.ingress: [{ip: 192.0.2.1}]",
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
        "metadata.annotations.with: status, status.loadBalancer.ingress: [{ip: 192.0.2.1}]",
        "status.conditions: [{type: Updated, status: 'True', reason: Test, message: text}]"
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
        "spec: {holderIdentity: one, leaseDurationSeconds: 30, acquireTime: '0001-01-01T00:00:02.000000Z', renewTime: $3, leaseTransitions: 0}",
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
            spec: {nodeSelector: {no-such-label: x}, volumes: [{name: data, csi: {driver: csi.example.com, fsType: ext4, readOnly: true}}],
              containers: [{name: main, image: 'conformance:1', volumeMounts: [{name: data, mountPath: /data}]}]}
            """
    )]
    [Row(["RuntimeClass API"], "node.k8s.io/v1 RuntimeClass cluster", "handler: runc")]
    [Row(
        ["CSIDriver, lifecycle"],
        "storage.k8s.io/v1 CSIDriver cluster",
        "spec.volumeLifecycleModes: [Persistent, Ephemeral]"
    )]
    [Row(["CSINode, lifecycle"], "storage.k8s.io/v1 CSINode cluster", "spec: {}")]
    [Row(
        ["CSIStorageCapacity API"],
        "storage.k8s.io/v1 CSIStorageCapacity",
        "storageClassName: $0",
        "capacity: 2Gi",
        "capacity: 3Gi"
    )]
    [Row(["StorageClass, lifecycle"], "storage.k8s.io/v1 StorageClass cluster", "provisioner: csi.example.com")]
    [Row(
        ["VolumeAttachment, apply changes to a volumeattachment status", "VolumeAttachment, lifecycle"],
        "storage.k8s.io/v1 VolumeAttachment cluster",
        "spec: {attacher: csi.example.com, nodeName: $4, source.persistentVolumeName: $0}",
        "",
        "",
        "status.attached: true",
        "status.attached: false"
    )]
    public Task A_kind_supports_every_verb(string kind, string body, params string[] changes) =>
        RunAsync(Kind.Of(kind), body, changes);

    [ApiTest(Serial = true)]
    [Row(
        ["Node, resource lifecycle"],
        "v1 Node cluster",
        "spec.unschedulable: true, status: {phase: Running, conditions: [{type: Ready, status: 'True'}]}"
    )]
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

    [ApiTest]
    [Row(
        ["New Event resource lifecycle, testing a single event"],
        "events.k8s.io/v1 Event",
        NewEvent,
        "series: {count: 2, lastObservedTime: $3}"
    )]
    [Row(["Event, manage lifecycle of an Event"], "v1 Event", CoreEvent, "message: patched")]
    public async Task An_event_changes_only_as_written(string kindName, string body, string patch)
    {
        const string Unversioned = "metadata: {resourceVersion: null, managedFields: null}";
        var (kind, arguments) = (Kind.Of(kindName), Arguments());
        var stored = await CreateAsync(kind, "event", body, arguments);
        Assert.Single(await ListEverywhereAsync(kind, Mine));
        if (body == NewEvent)
        {
            Assert.Single(await ListAsync(Kind.Of("v1 Event"), "fieldSelector=source=tester"));
            Assert.Single(await ListAsync(kind, "fieldSelector=reportingController=tester"));
        }

        var expected = (await stored.GetAsync()).With($"{Unversioned}, {patch}", arguments);
        await stored.MergeAsync(patch, arguments);
        await AssertStoredAsync();
        expected = expected.With("series: {count: 100, lastObservedTime: $3}", arguments);
        await stored.PutAsync(expected);
        await AssertStoredAsync();
        await stored.DeleteAsync();
        Assert.Empty(await ListEverywhereAsync(kind, Mine));

        async Task AssertStoredAsync()
        {
            var found = (await stored.GetAsync()).With(Unversioned);
            Assert.True(JsonNode.DeepEquals(expected, found), $"expected {expected}, found {found}");
        }
    }

    [ApiTest("CertificateSigningRequest API")]
    public async Task Signing_requests_support_every_verb_and_approval()
    {
        const string Body =
            "spec: {request: $2, signerName: example.com/test, expirationSeconds: 3600, usages: [digital signature]}";
        const string BySigner = "fieldSelector=spec.signerName=example.com/test";
        var kind = Kind.Of("certificates.k8s.io/v1 CertificateSigningRequest cluster");
        await RunAsync(kind, Body, ["", "", Patched, Updated]);
        await DiscoveredAsync(kind, "approval");
        var request = await CreateAsync(kind, Namespace, Body, Arguments());
        var approval = request.Sub("approval");
        await approval.PatchAsync($"metadata.annotations.with: approval, {Patched}");
        await approval.UpdateAsync(
            "status.conditions: [{type: Patched, status: 'True'}, {type: Approved, status: 'True'}]"
        );
        await approval.ExpectAsync("status.conditions: {1.type: Approved, 2: null}");
        var authority = (await Ref(Kind.ConfigMap, "kube-root-ca.crt").UntilAsync("")).Node("data")["ca.crt"];
        await request.Status.PatchAsync(
            "metadata.annotations.with: status, status.certificate: $0",
            Base64($"{authority}")
        );
        Assert.Single(await ListAsync(kind, BySigner));
        await DeleteCollectionAsync(kind, BySigner);
        Assert.Empty(await ListAsync(kind, BySigner));
    }

    async Task RunAsync(Kind kind, string body, string[] changes, string initialStatus = "")
    {
        object[] arguments = [.. Arguments(), (await NodesAsync()).Names().FirstOrDefault("none")];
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
            await watch.UntilAsync("MODIFIED", statusPatch);
            await first.Status.UpdateAsync(statusUpdate);
            await watch.UntilAsync("MODIFIED", statusUpdate);
            await first.Status.ExpectAsync("kind: $0, metadata.uid: $1", kind.Name, first.Created.Uid());
        }

        await DeleteCollectionAsync(kind, $"{Mine},group=bulk");
        Assert.All(await ListAsync(kind, $"{Mine},group=bulk"), held => held.Node("metadata.finalizers.0"));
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
                kind.Name == "IPAddress"
                    ? $"{(number == 1 ? "198.51.100." : "2001:db8::")}{number}"
                    : $"{Namespace}-{number}",
                $"metadata: {{uid: ignored, labels.group: {group}}}, {body}",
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
            "2020-01-01T00:00:00.123456Z",
        ];
    }
}
