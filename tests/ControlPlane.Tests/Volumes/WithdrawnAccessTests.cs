using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.ControlPlane.Tests.Volumes;

/// <summary>Neither a rollback nor a partial restore gives access back, and no user can grant itself earlier data.</summary>
public sealed class WithdrawnAccessTests : PartialRestoreWorld
{
    static readonly ResourceKey Shop = new(Namespace.KindName, "", "shop");

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Withdrawn_bindings_subjects_and_rules_are_listed_and_come_back_only_by_name(bool rollsBack)
    {
        await CreateAsync(Role("'get','list'", "'secrets','pods'"), Admin);
        var contractors = await CreateAsync(Binding("contractors", "carl"), Admin);
        await CreateAsync(Binding("team", "ann", "bob"), Admin);
        var backup = BackUp();
        await Servers.WriteAsync(new Delete(contractors.Key));
        await UpdateAsync(Binding("team", "ann", "dan"), Admin);
        await UpdateAsync(Role("'get','watch'", "'secrets'"), Admin);

        Assert.Equal(["contractors", "reader", "team"], await UndoAsync(rollsBack, backup));

        Assert.Equal(["ann"], Allowed("get", "secrets"));
        Assert.Empty(Allowed("list", "secrets").Concat(Allowed("watch", "secrets")).Concat(Allowed("get", "pods")));

        Assert.Empty(await UndoAsync(rollsBack, backup, contractors.Key));
        Assert.Equal(["ann", "carl"], Allowed("get", "secrets"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_deleted_namespace_comes_back_with_the_access_that_it_had_last(bool rollsBack)
    {
        await CreateAsync(Role("'get'", "'secrets'"), Admin);
        var contractors = await CreateAsync(Binding("contractors", "carl"), Admin);
        await CreateAsync(Binding("team", "ann", "bob"), Admin);
        var backup = BackUp();
        await Servers.WriteAsync(new Delete(contractors.Key));
        await Servers.WriteAsync([
            .. State
                .Objects.Keys.SelectMany(kind => State.In<Resource>(kind, "shop"))
                .Select(each => new Delete(each.Key)),
            new Delete(Shop),
        ]);
        await Servers.WriteAsync(UserRecord.FindOrNew(State, "bob").Revoked().Put(State));

        Assert.Equal(["contractors", "team"], await UndoAsync(rollsBack, backup));

        Assert.Equal(["ann"], Allowed("get", "secrets"));
        Assert.Equal(DataOwners.IdOf(backup.State, "shop"), DataOwners.IdOf(State, "shop"));
    }

    [Fact]
    public async Task A_service_account_comes_back_with_its_binding()
    {
        await CreateAsync(Role("'get'", "'secrets'"), Admin);
        var account = await CreateAsync("v1", "ServiceAccount", "app");
        var binding = await CreateAsync(
            Rbac,
            "RoleBinding",
            "app",
            "'roleRef':{'kind':'Role','name':'reader'},'subjects':[{'kind':'ServiceAccount','name':'app'}]"
        );
        var backup = BackUp();

        await Servers.WriteAsync(new Delete(binding.Key));
        Assert.Equal(["app"], await UndoAsync(true, backup));

        await Servers.WriteAsync(new Delete(account.Key));
        Assert.Empty(await UndoAsync(true, backup));
        Assert.NotNull(State.Find(binding.Key));
    }

    [Fact]
    public async Task Only_an_administrator_grants_earlier_data_and_no_rollback_grants_it_again()
    {
        var bob = await GrantAsync("bob", "shop", "'*'", "'*'");
        var granted = DataOwners.With(State.Find(Shop)!, DataOwners.Inherit, "true");
        await Assert.ThrowsAnyAsync<Exception>(() => UpdateAsync(granted, bob));
        var restore = await CreateAsync(
            Parse(
                "storage.orchestrator/v1",
                "VolumeRestore",
                "r",
                "'spec':{'claimName':'data'}",
                $"'annotations':{{'{DataOwners.AnyOwner}':'true'}}"
            ),
            bob
        );
        await UpdateAsync(DataOwners.With(restore, DataOwners.AnyOwner, "true"), bob);
        Assert.Null(State.Find(restore.Key)!.Annotation(DataOwners.AnyOwner));

        await UpdateAsync(granted, Admin);
        var backup = BackUp();
        await UpdateAsync(DataOwners.With(granted, DataOwners.Inherit, null), Admin);

        Assert.Equal(["shop"], await UndoAsync(true, backup));
        Assert.False(DataOwners.Owns(State, "shop", "another"));
    }

    [Theory]
    [InlineData("ingress.orchestrator/hosts", "a.example,b.example", "a.example")]
    [InlineData("ingress.orchestrator/allowed-upstreams", "192.0.2.0/24", null)]
    public async Task No_rollback_gives_a_namespace_a_withdrawn_grant(string key, string before, string? after)
    {
        await UpdateAsync(DataOwners.With(State.Find(Shop)!, key, before), Admin);
        var backup = BackUp();
        await UpdateAsync(DataOwners.With(State.Find(Shop)!, key, after), Admin);

        Assert.Equal(["shop"], await UndoAsync(true, backup));
        Assert.Equal(after, State.Find(Shop)!.Annotation(key));
    }

    [Theory]
    [InlineData("", "'annotations':{'storage.orchestrator/replicated':'true'}", "orch volume replicate data -n shop")]
    [InlineData("'storageClassName':'orch-replicated',", "", "orch volume replicate data -n shop")]
    [InlineData("'storageClassName':'longhorn',", "", "does not exist")]
    public async Task A_bound_claim_cannot_ask_for_storage_that_its_volume_is_not(
        string spec,
        string metadata,
        string advice
    )
    {
        await ClaimAsync("data");
        var changed = Parse(
            "v1",
            "PersistentVolumeClaim",
            "data",
            $"'spec':{{{spec}'accessModes':['ReadWriteOnce'],'resources':{{'requests':{{'storage':'1Mi'}}}}}}",
            metadata
        );

        var rejected = await Assert.ThrowsAsync<RejectedException>(() => UpdateAsync(changed, Admin));

        Assert.Contains(advice, $"{Assert.Single(rejected.Problems).Message}");
    }

    [Fact]
    public async Task After_a_cluster_restore_only_confirmed_and_newly_added_users_get_in()
    {
        var (ann, bob) = (
            UserRecord.FindOrNew(State, "ann").IdentityWith([]),
            UserRecord.FindOrNew(State, "bob").IdentityWith([])
        );
        await Servers.WriteAsync(UserSuspension.Begin(State, UserRecord.Admin));
        Assert.False(UserRecord.IsRevoked(Restored(), UserRecord.AdminIdentity(State)));
        Assert.True(UserRecord.IsRevoked(Restored(), ann));

        await Servers.WriteAsync(UserSuspension.Confirm((Model.Meta.Record)State.Find(UserSuspension.Key)!, ["ann"]));
        Assert.False(UserRecord.IsRevoked(Restored(), ann));
        Assert.True(UserRecord.IsRevoked(Restored(), bob));
        Assert.False(UserRecord.IsRevoked(Restored(), UserRecord.ForIssuing(Restored(), "bob").IdentityWith([])));

        await Servers.WriteAsync(UserSuspension.Begin(State, UserRecord.Admin));
        Assert.True(UserRecord.IsRevoked(Restored(), ann));

        ClusterState Restored() => State with { Revision = State.Revision + RestoreEpoch.Revisions };
    }

    static Resource Role(string verbs, string resources) =>
        Parse(Rbac, "Role", "reader", $"'rules':[{{'apiGroups':[''],'verbs':[{verbs}],'resources':[{resources}]}}]");

    static Resource Binding(string name, params string[] users) =>
        Parse(
            Rbac,
            "RoleBinding",
            name,
            $"'roleRef':{{'kind':'Role','name':'reader'}},'subjects':[{string.Join(',', users.Select(user => $"{{'kind':'User','name':'{user}'}}"))}]"
        );

    IEnumerable<string> Allowed(string verb, string resource) =>
        ((string[])["ann", "bob", "carl", "dan"]).Where(user =>
            Authorization.Allows(State, new(user, []), new(verb, "", resource, "shop"))
        );

    Task<WriteOutcome> UpdateAsync(Resource resource, Caller caller) =>
        Servers[0]
            .Get<RequestPipeline>()
            .WriteAsync(new(caller, Origin.Orch, draft => draft.Add(new Update(resource))), default);

    /// <returns>The names of the objects that it lists as skipped.</returns>
    async Task<IEnumerable<string>> UndoAsync(
        bool rollsBack,
        Orchestrator.Volumes.PartialRestore.OpenBackup backup,
        ResourceKey? named = null
    )
    {
        var (kind, name) = (named?.Kind ?? "", named?.Name ?? "");
        if (!rollsBack)
            return Named(
                await RestoreAsync(
                    backup,
                    new()
                    {
                        Overwrite = true,
                        Selection = new() { Kind = kind, Name = name },
                    }
                ),
                BackupItem.Types.Outcome.Skip
            );
        Contracts.Cluster.ClusterClient client = new(
            Servers.Channel(Servers.Authority.Give(UserRecord.AdminIdentity(State)))
        );
        var reply = await client.RollbackAsync(
            new RollbackRequest
            {
                AnyKind = true,
                Namespace = "shop",
                Kind = kind,
                Name = name,
                To = new() { Revision = backup.State.Revision },
            }
        );
        return reply
            .Objects.Where(each => each.Action == RolledBackObject.Types.Action.Left)
            .Select(each => each.After.Name)
            .Order(StringComparer.Ordinal);
    }
}
