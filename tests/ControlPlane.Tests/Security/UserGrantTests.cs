using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Rbac;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Manifests;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Policies;
using Orchestrator.Model.State;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.ControlPlane.Tests.Security;

public sealed class UserGrantTests
{
    const string Roles = """
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRole
        metadata: {name: edit}
        rules: [{verbs: [create], apiGroups: [""], resources: [pods]}]
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRole
        metadata: {name: view}
        rules: [{verbs: [get], apiGroups: [""], resources: [pods]}]
        """;

    DateTimeOffset _now = DateTimeOffset.UnixEpoch;
    ClusterState _state = ClusterState.Empty.With(Home("shop", "first")).With(Home("blog", "blog"));

    public UserGrantTests() => Read(Roles);

    [Fact]
    public void A_user_who_can_run_pods_confines_the_namespace()
    {
        Add("viewer", "view", "shop");
        Assert.Null(Level("shop"));
        Add("ann", "edit", "shop");
        Assert.Equal("baseline", Level("shop"));
    }

    [Fact]
    public void A_namespace_whose_workloads_need_more_is_refused()
    {
        Read(
            """
            apiVersion: batch/v1
            kind: Job
            metadata: {name: reader, namespace: shop}
            spec: {template: {spec: {hostNetwork: true, restartPolicy: Never, containers: [{name: a, image: a}]}}}
            """
        );
        Assert.Contains("job/reader: host namespaces", Refusal("ann", "edit", "shop"));
    }

    [Fact]
    public void No_certificate_is_widened_and_no_new_one_reaches_another_namespace()
    {
        var first = Add("ci", "view", "shop");
        Assert.Contains("would also get the role view in blog", Refusal("ci", "view", "blog"));
        Assert.Contains("would also get the role edit in shop", Refusal("ci", "edit", "shop"));
        Assert.Contains("in the whole cluster", Refusal("ci", "view", ""));
        Add("ci", "view", "shop");
        Assert.False(UserRecord.IsRevoked(_state, first));

        _now += TimeSpan.FromDays(2);
        Assert.Contains("would not stay in blog", Refusal("ci", "view", "blog"));
    }

    [Fact]
    public void A_user_ends_with_the_namespace_unless_its_binding_is_restored()
    {
        var old = Add("bob", "view", "shop");
        var binding = Assert.Single(UserBindings.Direct(_state, "bob")).Binding;
        var later = _state.Without(binding.Key).With(Home("shop", "second"));

        Assert.True(UserRecord.IsRevoked(later.With(UserBindings.For(later, "bob", "view", "shop")), old));
        Assert.False(UserRecord.IsRevoked(later.With(binding), old));

        _state = later;
        var next = Add("bob", "edit", "shop");
        Assert.Equal((true, false), (UserRecord.IsRevoked(_state, old), UserRecord.IsRevoked(_state, next)));
    }

    [Fact]
    public void A_user_of_an_earlier_release_belongs_to_a_namespace_only_if_all_its_roles_are_there()
    {
        foreach (var name in (string[])["one", "both"])
            Apply([
                new Create(UserBindings.For(_state, name, "view", "shop")),
                new UserRecord(name, 1, [], _now).Put(_state),
            ]);
        Apply([new Create(UserBindings.For(_state, "both", "view", "blog"))]);

        Apply([.. UserHomeMigration.Plan(_state)]);

        Assert.Equal(new UserHome("shop", "first"), UserRecord.Find(_state, "one")?.Home);
        Assert.Equal(UserHome.None, UserRecord.Find(_state, "both")?.Home);
        Assert.Empty(UserHomeMigration.Plan(_state));
    }

    static Namespace Home(string name, string uid) =>
        new()
        {
            Metadata = new() { Name = name, Uid = uid },
        };

    string? Level(string name) =>
        _state
            .Find(new(Namespace.KindName, "", name))
            ?.Metadata.Labels.GetValueOrDefault(NamespaceIsolation.PodSecurityLabel);

    void Read(string yaml) =>
        Apply([.. ManifestReader.Read([new("a.yaml", yaml)]).Objects.Select(each => new Create(each.Resource))]);

    string Refusal(string name, string role, string @namespace) =>
        Assert.Throws<ApiException>(() => Add(name, role, @namespace)).Message;

    Identity Add(string name, string role, string @namespace)
    {
        AddUserRequest request = new()
        {
            Name = name,
            Roles = { role },
            Namespace = @namespace,
        };
        var grant = UserGrant.Decide(_state, request, _now);
        Apply([.. grant.Operations, grant.User.Issued([], _now.AddDays(1), "").Put(_state)]);
        return grant.User.IdentityWith([]);
    }

    void Apply(Operation[] operations) => _state = operations.Aggregate(_state, (state, operation) => operation switch
            {
                Create create => state.With(create.Resource),
                Update update => state.With(update.Resource),
                _ => state.Without(((Delete)operation).Key),
            });
}
