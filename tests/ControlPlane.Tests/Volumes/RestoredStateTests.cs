using System.Text;
using Orchestrator.ControlPlane.Alerts;
using Orchestrator.ControlPlane.Risks;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Jobs;
using Orchestrator.Reconcile.Services;
using Orchestrator.Reconcile.Volumes.Backups;
using Orchestrator.ServerCore.Leading;
using Orchestrator.Volumes;
using Orchestrator.Volumes.Backups;

namespace Orchestrator.ControlPlane.Tests.Volumes;

/// <summary>What a copy holds back, and what a cluster backup covers.</summary>
public sealed class RestoredStateTests
{
    static readonly DateTimeOffset Now = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);
    static readonly BackupSettings Settings = new("/mnt", [], "repository", "0 3 * * *", new Dictionary<string, int>());

    ClusterState _state = ClusterState.Empty;

    public RestoredStateTests()
    {
        Put("v1/Namespace", "'name':'shop'", "");
        PutNode();
        Write([_state.Put(BackupSettings.Name, Settings)]);
    }

    [Fact]
    public void A_copy_starts_and_announces_nothing_until_it_is_activated()
    {
        Put(
            "batch/v1/CronJob",
            "'name':'mail','namespace':'shop'",
            ",'spec':{'schedule':'* * * * *','jobTemplate':{}}"
        );
        Put(
            "metallb.io/v1beta1/IPAddressPool",
            "'name':'lan','namespace':'shop'",
            ",'spec':{'addresses':['10.0.0.50/32'],'autoAssign':true}"
        );
        var web = Put(
            "v1/Service",
            "'name':'web','namespace':'shop'",
            ",'spec':{'type':'LoadBalancer','ports':[{'port':80}]}"
        );
        Write([_state.Put(AlertRecords.ReceiverPrefix + "ops", "")]);
        RunControllers(minutes: 1);
        Assert.Equal((1, 0, "n1", true, false), Effects());
        Put(
            "storage.orchestrator/v1/VolumeBackupSchedule",
            "'name':'often','namespace':'shop'",
            ",'spec':{'schedule':'* * * * *','claimName':'data'}"
        );

        Write(CopyOrigin.Mark(_state));
        Assert.Equal((0, 0, null, false, true), Effects());
        RunControllers(minutes: 2);
        Assert.Equal((0, 0, null, false, true), Effects());

        var activation = StateMachine.Apply(
            _state,
            new Command("activate", Now, "test") { Operations = [.. CopyOrigin.Activate(_state, Now)] }
        );
        _state = activation.Next;
        Assert.Superset(
            new HashSet<Controller> { Controller.CronJobs, Controller.LoadBalancers },
            activation
                .Changes.SelectMany(change => Work.Concerned(change, _state))
                .Select(each => each.Controller)
                .ToHashSet()
        );
        RunControllers(minutes: 2);
        Assert.Equal((1, 1, "n1", true, false), Effects());

        (int Jobs, int Backups, string? Announcer, bool Alerts, bool Suspended) Effects() =>
            (
                _state.All<Job>(Job.KindName).Count(),
                _state.All<VolumeBackup>(VolumeBackup.KindName).Count(),
                ((Service)_state.Find(web.Key)!).Status.AnnouncedBy,
                AlertRecords.InUse(_state),
                BackupSettings.Of(_state)!.Suspended
            );
    }

    [Fact]
    public void The_cluster_backup_is_the_default_location_for_reading_only()
    {
        var backup = (VolumeBackup)Put(
            "storage.orchestrator/v1/VolumeBackup",
            "'name':'now','namespace':'shop'",
            ",'spec':{'claimName':'data'}"
        );
        Assert.EndsWith("/_volumes", BackupRepositories.Of(_state, "shop", null, bytes => bytes).Root);
        Assert.StartsWith("there is no BackupLocation default", BackupRepositories.WhyNotWritable(_state, backup));

        Put(
            "storage.orchestrator/v1/BackupLocation",
            "'name':'default'",
            ",'spec':{'directory':'/other','namespaces':['blog']}"
        );

        Assert.EndsWith(
            "--location cluster-backup",
            Assert
                .Throws<VolumeOperationException>(() => BackupRepositories.Of(_state, "shop", null, bytes => bytes))
                .Message
        );
    }

    [Fact]
    public void Only_mounts_inside_the_project_are_covered_and_the_risks_name_the_rest()
    {
        PutProject("/srv/blog/data", "/srv/blog/data/wal", "/srv/blog2", "/srv/blog/../etc");

        Assert.Equal("/srv/blog/data", Assert.Single(BindMount.Covered(_state)).Path);
        Assert.Equal(
            ["/srv/blog2", "/srv/blog/../etc", "nas:/photos,"],
            new DataRisks(_state, Now).NotBackedUp().Select(each => each.Summary.Split(' ')[2])
        );
    }

    [Fact]
    public void A_machine_that_replaces_a_node_must_have_its_mounts_before_a_pod_starts()
    {
        var pod = PutProject("/srv/blog/data/wal");
        var saved = new SavedMount(
            new("shop", "n1", "/srv/blog/data"),
            Settings.Repository,
            "run",
            "id",
            1,
            1,
            Now
        ).Confirmed(_state, "lineage");
        Write([_state.Put(saved.Mount.RecordName(), saved)]);
        Assert.Same(pod, Sent());

        Write([new Delete(new("Node", "", "n1"))]);
        Assert.Contains("join a machine of that name", saved.Problem(_state));
        PutNode();

        Assert.True(saved.IsDue(_state));
        Assert.Equal(new() { Path = "/srv/blog/data", Type = "Directory" }, Sent().Spec.Volumes[0].HostPath);
        Write([saved.Skip(_state)]);
        Assert.Same(pod, Sent());

        Pod Sent() => Assert.Single(SavedMount.Guard(_state, [pod], new HashSet<ResourceKey>()));
    }

    void RunControllers(int minutes)
    {
        var (now, ids) = (Now.AddMinutes(minutes), new Ids((int)_state.Revision));
        Write([
            .. _state
                .All<CronJob>(CronJob.KindName)
                .SelectMany(each => CronJobReconciler.Reconcile(_state, each, now, ids).Operations),
            .. _state
                .All<VolumeBackupSchedule>(VolumeBackupSchedule.KindName)
                .SelectMany(each => BackupScheduleReconciler.Reconcile(_state, each, now, ids).Operations),
            .. LoadBalancerReconciler.Reconcile(_state).Operations,
        ]);
    }

    void PutNode() => Put("v1/Node", "'name':'n1'", ",'status':{'conditions':[{'type':'Ready','status':'True'}]}");

    Pod PutProject(params string[] paths)
    {
        const string Labels =
            $"'namespace':'shop','labels':{{'{ComposeNetworks.ProjectLabel}':'blog','{ComposeNetworks.ServiceLabel}':'db'}}";
        Put(
            "v1/ConfigMap",
            $"'name':'blog.compose.state',{Labels}",
            @",'data':{'state.json':'{\'Home\':{\'Node\':\'n1\',\'Directory\':\'/srv/blog\'}}'}"
        );
        string[] sources =
        [
            .. paths.Select(path => $"'hostPath':{{'path':'{path}'}}"),
            "'nfs':{'server':'nas','path':'/photos'}",
        ];
        var volumes = string.Join(',', sources.Select((source, index) => $"{{'name':'v{index}',{source}}}"));
        var mounts = string.Join(',', sources.Select((_, index) => $"{{'name':'v{index}','mountPath':'/{index}'}}"));
        return (Pod)Put(
            "v1/Pod",
            $"'name':'db',{Labels}",
            $",'spec':{{'nodeName':'n1','volumes':[{volumes}],'containers':[{{'name':'db','image':'db','volumeMounts':[{mounts}]}}]}}"
        );
    }

    /// <summary>From JSON with single quotes.</summary>
    Resource Put(string type, string metadata, string rest)
    {
        var kind = type.LastIndexOf('/');
        var json =
            $"{{'apiVersion':'{type[..kind]}','kind':'{type[(kind + 1)..]}','metadata':{{'uid':'u{_state.Revision}',{metadata}}}{rest}}}";
        var resource = ModelJson.DecodeResource(Encoding.UTF8.GetBytes(json.Replace('\'', '"')));
        Write([new Create(resource)]);
        return resource;
    }

    void Write(List<Operation> operations) => operations.ForEach(each => _state = _state.Offline(each, Now));
}
