using Grpc.Core;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Workloads;
using static Orchestrator.Contracts.BackupItem.Types;

namespace Orchestrator.ControlPlane.Tests.Volumes;

public sealed class PartialRestoreTests : PartialRestoreWorld
{
    const string ClaimSpec = "'spec':{'accessModes':['ReadWriteOnce'],'resources':{'requests':{'storage':'1Mi'}}}";
    const string JobSpec =
        "'spec':{'template':{'spec':{'restartPolicy':'Never','containers':[{'name':'main','image':'web:1'}]}}}";
    const string NodePort = "'spec':{'type':'NodePort','ports':[{'port':80}]}";

    [Fact]
    public async Task A_StatefulSet_brings_its_claims_which_hold_back_pods_share_a_node_and_are_retried()
    {
        await CreateAsync(
            "apps/v1",
            "StatefulSet",
            "db",
            Workload(
                spec: $"'volumeClaimTemplates':[{{'metadata':{{'name':'data'}},{ClaimSpec}}},{{'metadata':{{'name':'wal'}},{ClaimSpec}}}],"
            )
        );
        var backup = BackUp(await ClaimAsync("data-db-0"), await ClaimAsync("wal-db-0"), await ClaimAsync("other"));
        await DeleteAsync("StatefulSet", "PersistentVolumeClaim");
        PartialRestoreRequest request = new()
        {
            Selection = new() { Kind = "StatefulSet", Name = "db" },
        };

        var before = State.Revision;
        var plan = await RestoreAsync(backup, new(request) { DryRun = true });
        Assert.Equal(["data-db-0", "db", "wal-db-0"], Named(plan, Outcome.Create));
        Assert.Contains(plan.Warnings, each => each.Contains("may have newer data of claim wal-db-0"));
        Assert.Equal(before, State.Revision);

        await RestoreAsync(backup, request);
        Assert.Equal(2, (await RestoreAsync(backup, request)).Restores.Count);
        Assert.Equal(before + 1, State.Revision);
        Assert.All(In<PersistentVolumeClaim>(), claim =>
            Assert.IsType<ClaimState.Restoring>(ClaimState.Of(State, claim))
        );
        Assert.Equal(["n2", "n2"], Running().Select(each => each.Spec.Node));

        await FailAndRetryAsync(1);
        Assert.Equal(["n2", "n2"], Running().Select(each => each.Spec.Node));
        await FailAndRetryAsync(2);
        Assert.Equal(["n1", "n1"], Running().Select(each => each.Spec.Node));

        List<VolumeRestore> Running() => In<VolumeRestore>().FindAll(each => each.IsActive());

        async Task FailAndRetryAsync(int count)
        {
            await Servers.WriteAsync([
                .. Running()
                    .Take(count)
                    .Select(each => new UpdateStatus(each.With(new() { Phase = VolumeOperationPhase.Failed }))),
            ]);
            await RestoreAsync(backup, request);
        }
    }

    [Fact]
    public async Task Objects_and_data_are_each_overwritten_only_on_request_and_nothing_is_deleted()
    {
        await CreateAsync("v1", "ConfigMap", "config", "'data':{'a':'old'}");
        await HelmRecordAsync("v1");
        var backup = BackUp(await ClaimAsync("data"));
        await DeleteAsync("ConfigMap", "Secret");
        await CreateAsync("v1", "ConfigMap", "config", "'data':{'a':'new'}");
        await HelmRecordAsync("v2");

        var before = State.Revision;
        Assert.Equal(["config", "data", "v1"], Named(await RestoreAsync(backup), Outcome.Skip));
        Assert.Equal(before, State.Revision);
        await RestoreAsync(backup, new() { Overwrite = true });
        Assert.Equal("old", In<ConfigMap>()[0].Data["a"]);
        Assert.Equal("v2", Assert.Single(In<Secret>()).Name);
        Assert.Empty(In<VolumeRestore>());
        await RestoreAsync(backup, new() { OverwriteData = true });
        Assert.True(Assert.Single(In<VolumeRestore>()).Spec.Overwrite);
    }

    [Fact]
    public async Task Two_claims_are_not_overwritten_under_a_pod_that_uses_both()
    {
        var backup = BackUp(await ClaimAsync("data"), await ClaimAsync("wal"));
        await CreateAsync(
            "v1",
            "Pod",
            "db",
            "'spec':{'containers':[{'name':'main','image':'web:1'}],'volumes':["
                + "{'name':'a','persistentVolumeClaim':{'claimName':'data'}},{'name':'b','persistentVolumeClaim':{'claimName':'wal'}}]}"
        );
        await RejectedAsync<RpcException>("in use together", () =>
            RestoreAsync(backup, new() { OverwriteData = true })
        );
        await DeleteAsync("Pod");
        Assert.Equal(2, (await RestoreAsync(backup, new() { OverwriteData = true })).Restores.Count);
    }

    [Fact]
    public async Task A_claim_without_saved_data_gets_its_surviving_volume_or_stops_the_restore()
    {
        await ClaimAsync("data");
        var (backup, volume) = (BackUp(), In<PersistentVolume>("")[0].Name);
        await DeleteAsync("PersistentVolumeClaim");
        await RestoreAsync(backup);
        Assert.Equal(volume, In<PersistentVolumeClaim>()[0].Spec.VolumeName);
        await RejectedAsync<RpcException>("--allow-empty-volumes", () =>
            RestoreAsync(backup, new() { TargetNamespace = "copy" })
        );

        await DeleteShopAsync();
        await RejectedAsync<RpcException>("--allow-empty-volumes", () => RestoreAsync(backup));
        await RestoreAsync(backup, new() { AllowEmptyVolumes = true });
        Assert.Null(In<PersistentVolumeClaim>()[0].Spec.VolumeName);
    }

    [Fact]
    public async Task A_finished_Job_does_not_run_again_and_a_pinned_workload_comes_after_its_data()
    {
        await Servers.WriteAsync(
            new Create(
                Parse(
                    "batch/v1",
                    "Job",
                    "migrate",
                    JobSpec + ",'status':{'conditions':[{'type':'Complete','status':'True'}]}"
                )
            )
        );
        await CreateAsync(
            "apps/v1",
            "Deployment",
            "pinned",
            Workload("'nodeName':'n2','volumes':[{'name':'v','persistentVolumeClaim':{'claimName':'data'}}],")
        );
        var backup = BackUp(await ClaimAsync("data"));
        await DeleteShopAsync();
        Assert.Equal(["pinned"], Named(await RestoreAsync(backup), Outcome.Defer));
        Assert.Empty(In<Deployment>());

        await DeleteAsync("VolumeRestore", "PersistentVolumeClaim");
        await ClaimAsync("data");
        await RestoreAsync(backup);
        Assert.Single(In<Deployment>());
        Assert.Empty(In<Job>());
    }

    [Fact]
    public async Task Services_keep_the_addresses_and_ports_that_are_still_free()
    {
        var first = (Service)await CreateAsync("v1", "Service", "a", NodePort);
        var second = (Service)await CreateAsync("v1", "Service", "b", NodePort);
        var backup = BackUp();
        await DeleteAsync("Service");
        await CreateAsync(
            first with
            {
                Metadata = new() { Namespace = "shop", Name = "later" },
            },
            Admin
        );

        await RestoreAsync(backup);
        Assert.True(second.SameSpecAs(In<Service>()[1]));
        Assert.Equal(
            3,
            In<Service>()
                .DistinctBy(each => each.Spec.ClusterIp)
                .DistinctBy(each => each.Spec.Ports[0].NodePort)
                .Count()
        );
        Assert.Equal(["a", "b", "shop"], Named(await RestoreAsync(backup), Outcome.Unchanged));
    }

    [Fact]
    public async Task A_copy_takes_no_host_port_volume_or_token_of_the_original()
    {
        await CreateAsync(
            "v1",
            "Service",
            "web",
            "'spec':{'type':'LoadBalancer','externalIPs':['192.0.2.1'],'externalTrafficPolicy':'Local','ports':[{'port':80}]}"
        );
        await CreateAsync(
            "networking.k8s.io/v1",
            "Ingress",
            "site",
            "'spec':{'defaultBackend':{'service':{'name':'web','port':{'number':80}}}}"
        );
        await CreateAsync(
            "apps/v1",
            "Deployment",
            "web",
            Workload(container: "'ports':[{'containerPort':80,'hostPort':8080}],")
        );
        await CreateAsync("apps/v1", "Deployment", "host", Workload("'hostNetwork':true,"));
        await CreateAsync(
            "apps/v1",
            "Deployment",
            "bind",
            Workload(
                "'volumes':[{'name':'v','hostPath':{'path':'/srv'}}],",
                "'volumeMounts':[{'name':'v','mountPath':'/v'}],"
            )
        );
        await CreateAsync(
            "batch/v1",
            "CronJob",
            "mail",
            $"'spec':{{'schedule':'* * * * *','jobTemplate':{{{JobSpec}}}}}"
        );
        await CreateAsync(
            "v1",
            "Secret",
            "token",
            "'type':'kubernetes.io/service-account-token','data':{'token':'YQ=='}",
            "'annotations':{'kubernetes.io/service-account.name':'a','kubernetes.io/service-account.uid':'u'}"
        );
        var binding = await CreateAsync(
            Rbac,
            "RoleBinding",
            "app",
            "'roleRef':{'kind':'Role','name':'a'},'subjects':[{'kind':'ServiceAccount','name':'a','namespace':'shop'}]"
        );
        await HelmRecordAsync("v1");
        var backup = BackUp(await ClaimAsync("data"));

        Assert.Equal(
            ["bind", "host", "site", "v1"],
            Named(await RestoreAsync(backup, new() { TargetNamespace = "copy" }), Outcome.Skip)
        );
        var service = In<Service>("copy")[0].Spec;
        Assert.True(service is { HasAddress: true, IsOnNodes: false, Ports: [{ NodePort: null }], OtherFields: null });
        Assert.Null(Assert.Single(In<Deployment>("copy")).Spec.Template.Spec.Containers[0].Ports[0].HostPort);
        Assert.True(In<CronJob>("copy")[0].Spec.Suspend);
        Assert.Empty(Assert.Single(In<Secret>("copy")).Data);
        Assert.Contains(
            "copy",
            $"{((Unstructured)State.Find(binding.Key with { Namespace = "copy" })!).Field("subjects")}"
        );
        Assert.Null(In<PersistentVolumeClaim>("copy")[0].Spec.VolumeName);
        Assert.Equal("shop", In<VolumeRestore>("copy")[0].Spec.SourceNamespace);
        Assert.All(backup.State.Objects.Values.SelectMany(kind => kind.Values), each =>
            Assert.Same(each, State.Find(each.Key))
        );
        Assert.Empty(
            Named(await RestoreAsync(backup, new() { TargetNamespace = "copy", Overwrite = true }), Outcome.Overwrite)
        );
    }

    [Fact]
    public async Task A_caller_copies_only_what_they_may_read_and_writes_only_what_they_may_write()
    {
        await CreateAsync("v1", "Namespace", "/mine");
        await CreateAsync("v1", "ConfigMap", "config");
        await CreateAsync("v1", "Secret", "password");
        var backup = BackUp(await ClaimAsync("data"));
        PartialRestoreRequest copy = new() { TargetNamespace = "mine" };
        var ann = await GrantAsync("ann", "shop", "'get','list'", "'configmaps'");
        await DeleteAsync("ConfigMap");
        await RejectedAsync<ApiException>("cannot create", () => RestoreAsync(backup, caller: ann));
        await RejectedAsync<ApiException>("cannot get", () => RestoreAsync(backup, copy, ann));

        await GrantAsync("ann", "mine", "'*'", "'*'");
        var report = await RestoreAsync(backup, copy, ann);
        Assert.Equal("config", Assert.Single(report.Items).Name);
        Assert.Contains("left out", Assert.Single(report.Warnings));

        await GrantAsync("ann", "shop", "'get','list'", "'persistentvolumeclaims'");
        await RejectedAsync<ApiException>("pods/exec", () => RestoreAsync(backup, copy, ann));
        var byHand = Parse(
            VolumeOperations.ApiVersion,
            "VolumeRestore",
            "mine/r",
            "'spec':{'claimName':'data','location':'cluster-backup','sourceNamespace':'shop'}"
        );
        await RejectedAsync<RejectedException>("pods/exec", () => CreateAsync(byHand, ann));
        await GrantAsync("ann", "shop", "'create'", "'pods/exec'");
        await RestoreAsync(backup, copy, ann);
        Assert.Single(In<VolumeRestore>("mine"));
        Assert.Empty(In<Secret>("mine"));

        await DeleteShopAsync();
        await CreateAsync("v1", "Namespace", "/shop");
        Assert.Empty((await RestoreAsync(backup, caller: await GrantAsync("next-tenant", "shop", "'*'", "'*'"))).Items);
    }

    [Fact]
    public async Task A_namespace_larger_than_a_transaction_is_admitted_as_a_whole_before_anything_is_written()
    {
        foreach (var i in Enumerable.Range(0, 12))
            await CreateAsync("v1", "ConfigMap", $"c{i}", $"'data':{{'a':'{new string('a', 1_000_000)}'}}");
        var backup = BackUp();
        await DeleteAsync("ConfigMap");
        await CreateAsync("v1", "ResourceQuota", "small", "'spec':{'hard':{'configmaps':'11'}}");
        await RejectedAsync<RpcException>("quota", () => RestoreAsync(backup));
        await DeleteShopAsync();
        await RestoreAsync(backup);
        Assert.Equal(12, In<ConfigMap>().Count);
    }

    Task<Resource> HelmRecordAsync(string name) =>
        CreateAsync("v1", "Secret", name, "'type':'helm.sh/release.v1'", "'labels':{'name':'shop'}");

    async Task RejectedAsync<T>(string reason, Func<Task> write)
        where T : Exception
    {
        var before = State.Revision;
        Assert.Contains(reason, (await Assert.ThrowsAsync<T>(write)).Message);
        Assert.Equal(before, State.Revision);
    }
}
