using Grpc.Core;
using Orchestrator.ApiServer.Access;
using Orchestrator.Contracts;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.ControlPlane.Tests.Volumes;

/// <summary>A deleted namespace that is larger than a transaction comes back in steps.</summary>
public sealed class LargeRollbackTests : PartialRestoreWorld
{
    const int Maps = 15;

    static readonly string Text = new('x', 800_000);

    [Fact]
    public async Task All_of_it_comes_back_with_workloads_last_and_without_withdrawn_access()
    {
        var revision = await FillAndDeleteAsync();

        var reply = await RollBackAsync(revision);

        Assert.Equal(Enumerable.Repeat(Text, Maps), In<ConfigMap>().Select(map => map.Data["text"]));
        Assert.All(In<ConfigMap>(), map => Assert.True(map.Metadata.Revision() <= Web.Metadata.Revision()));
        Assert.Equal(State.Revision, reply.Revision);
        Assert.Equal(["ann"], Readers());
        Assert.Equal("carl", Assert.Single(reply.Objects, IsSkipped).After.Name);
    }

    [Fact]
    public async Task An_interrupted_one_says_so_and_is_finished_by_repeating_it()
    {
        var revision = await FillAndDeleteAsync();

        // It applies only once the namespace is back, so the check of the whole passes.
        const string Admission = "admissionregistration.k8s.io/v1";
        await CreateAsync(
            Admission,
            "ValidatingAdmissionPolicy",
            "/later",
            "'spec':{'failurePolicy':'Fail','paramKind':{'apiVersion':'v1','kind':'ConfigMap'},"
                + "'validations':[{'expression':'false'}],'matchConstraints':{'resourceRules':"
                + "[{'apiGroups':['apps'],'apiVersions':['*'],'operations':['*'],'resources':['*']}]}}"
        );
        var binding = await CreateAsync(
            Admission,
            "ValidatingAdmissionPolicyBinding",
            "/later",
            "'spec':{'policyName':'later','validationActions':['Deny'],"
                + "'paramRef':{'name':'large-0','namespace':'shop','parameterNotFoundAction':'Allow'}}"
        );

        var failure = await Assert.ThrowsAsync<RpcException>(() => RollBackAsync(revision));
        Assert.StartsWith("the rollback is partly done; repeat it", failure.Status.Detail, StringComparison.Ordinal);
        Assert.Empty(In<Deployment>());

        await Servers.WriteAsync(new Delete(binding.Key));
        await RollBackAsync(revision);
        Assert.Equal((Maps, "web"), (In<ConfigMap>().Count, Web.Name));
        Assert.Equal(["ann"], Readers());
    }

    Deployment Web => Assert.Single(In<Deployment>());

    static bool IsSkipped(RolledBackObject step) => step.Action == RolledBackObject.Types.Action.Left;

    IEnumerable<string> Readers() =>
        ((string[])["ann", "carl"]).Where(user =>
            Authorization.Allows(State, new(user, []), new("get", "", "secrets", "shop"))
        );

    async Task<long> FillAndDeleteAsync()
    {
        await CreateAsync("apps/v1", "Deployment", "web", Workload());
        for (var each = 0; each < Maps; each++)
            await CreateAsync("v1", "ConfigMap", $"large-{each}", $"'data':{{'text':'{Text}'}}");
        await CreateAsync(
            Rbac,
            "Role",
            "reader",
            "'rules':[{'apiGroups':[''],'verbs':['get'],'resources':['secrets']}]"
        );
        await BindAsync("ann");
        var withdrawn = await BindAsync("carl");
        var revision = State.Revision;
        await Servers.WriteAsync(new Delete(withdrawn.Key));
        await Servers.WriteAsync([
            .. State
                .Objects.Keys.SelectMany(kind => State.In<Resource>(kind, "shop"))
                .Select(each => new Delete(each.Key)),
            new Delete(new(Namespace.KindName, "", "shop")),
        ]);
        return revision;
    }

    Task<Resource> BindAsync(string user) =>
        CreateAsync(
            Rbac,
            "RoleBinding",
            user,
            $"'roleRef':{{'kind':'Role','name':'reader'}},'subjects':[{{'kind':'User','name':'{user}'}}]"
        );

    async Task<RollbackReply> RollBackAsync(long revision) =>
        await new Contracts.Cluster.ClusterClient(
            Servers.Channel(Servers.Authority.Give(UserRecord.AdminIdentity(State)))
        ).RollbackAsync(
            new()
            {
                AnyKind = true,
                Namespace = "shop",
                To = new() { Revision = revision },
            }
        );
}
