using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Previews;
using Orchestrator.ApiServer.Rollbacks;
using Orchestrator.Manifests;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Tests;

public sealed class PreviewTests
{
    const string Objects = """
        apiVersion: v1
        kind: Namespace
        metadata: {name: shop, labels: {team: a}, annotations: {ingress.orchestrator/hosts: "*.shop.example", note: private} }
        ---
        apiVersion: v1
        kind: Namespace
        metadata: {name: shop--other}
        ---
        apiVersion: v1
        kind: Namespace
        metadata: {name: bank, labels: {deploy.orchestrator/preview-of: shop} }
        ---
        apiVersion: v1
        kind: Namespace
        metadata: {name: team, labels: {pod-security.kubernetes.io/enforce: baseline} }
        ---
        apiVersion: networking.k8s.io/v1
        kind: NetworkPolicy
        metadata: {name: closed, namespace: shop}
        spec: {podSelector: {}, policyTypes: [Ingress]}
        ---
        apiVersion: v1
        kind: ResourceQuota
        metadata: {name: team, namespace: shop}
        spec: {hard: {pods: "5"} }
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: Role
        metadata: {name: pods, namespace: shop}
        rules: [{verbs: [get], apiGroups: [""], resources: [pods]}]
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: RoleBinding
        metadata: {name: ci, namespace: shop}
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: pods}
        subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: ci}]
        """;

    static readonly ClusterState Before = ManifestReader
        .Read([new("objects.yaml", Objects)])
        .Objects.Aggregate(ClusterState.Empty, (state, each) => state.With(each.Resource));

    [Fact]
    public void A_preview_has_the_rights_hosts_and_quota_of_its_application_and_is_confined()
    {
        var state = Put(Before, "pr-1");

        var preview = state.Find<Namespace>(Namespace.KindName, "", "shop--pr-1");
        Assert.NotNull(preview);
        Assert.Equal("baseline", preview.Metadata.Labels["pod-security.kubernetes.io/enforce"]);
        Assert.Equal(
            [
                PreviewNames.Deployed,
                PreviewNames.TtlSeconds,
                "ingress.orchestrator/hosts",
                NamespaceIsolation.LevelAnnotation,
            ],
            preview.Metadata.Annotations.Keys.Order(StringComparer.Ordinal)
        );
        Assert.Equal((DateTimeOffset.UnixEpoch, TimeSpan.FromMinutes(1)), PreviewNames.LifeOf(preview));
        Assert.Equal(("a", IsolationLevel.Full), (preview.Metadata.Labels["team"], NamespaceIsolation.Of(preview)));
        Assert.Single(state.In<NetworkPolicy>(NetworkPolicy.KindName, "shop--pr-1"));
        Assert.Single(state.In<ResourceQuota>(ResourceQuota.KindName, "shop--pr-1"));
        Assert.Equal(
            ["shop", "shop--pr-1"],
            ((string[])["shop", "shop--pr-1", "shop--pr-2", "shop--other", "bank"]).Where(name =>
                Authorization.Allows(state, new("ci", []), new("get", "", "pods", name))
            )
        );
    }

    [Theory]
    [InlineData("shop", "other", 60, "is not a preview of shop")]
    [InlineData("shop", "PR 1", 60, "lower-case letters")]
    [InlineData("shop", "pr-2", 31 * 86400, "to 30 days")]
    [InlineData("shop--pr-1", "again", 60, "can't have previews")]
    [InlineData("gone", "pr-1", 60, "not found")]
    public void No_other_namespace_is_taken_or_made(string application, string name, int ttl, string error) =>
        Assert.Contains(
            error,
            Assert
                .Throws<ApiException>(() =>
                    new PreviewNamespace(application, name).Put(Put(Before, "pr-1"), ttl, default)
                )
                .Message
        );

    [Fact]
    public void No_other_namespace_is_deleted() =>
        Assert.Throws<ApiException>(() => new PreviewNamespace("shop", "other").Delete(Before));

    [Fact]
    public void The_limit_stops_new_previews_and_not_the_updates_of_others()
    {
        var full = Enumerable
            .Range(0, PreviewNames.MaxPerApplication)
            .Aggregate(Before, (state, number) => Put(state, $"pr-{number}"));

        Assert.Contains("which is the limit", Assert.Throws<ApiException>(() => Put(full, "more")).Message);
        Assert.IsType<Update>(Assert.Single(new PreviewNamespace("shop", "pr-0").Put(full, 60, default)));
    }

    [Fact]
    public void A_later_deploy_follows_the_applications_policies()
    {
        var state = Put(Before, "pr-1").Without(new(NetworkPolicy.KindName, "shop", "closed"));

        var removed = Assert.Single(new PreviewNamespace("shop", "pr-1").Put(state, 60, default).OfType<Delete>());

        Assert.Equal(new(NetworkPolicy.KindName, "shop--pr-1", "closed"), removed.Key);
    }

    [Fact]
    public void Only_an_administrator_or_a_grant_opens_the_internet()
    {
        var granted = Before.With(Home(Before, "shop").Annotated(NamespaceIsolation.PreviewsAnnotation, "internet"));

        Assert.Equal(403, Assert.Throws<ApiException>(() => Level(Before, isAdministrator: false)).Code);
        Assert.Equal(IsolationLevel.Internet, Level(Before, isAdministrator: true));
        Assert.Equal(IsolationLevel.Internet, Level(granted, isAdministrator: false));

        static IsolationLevel Level(ClusterState state, bool isAdministrator) =>
            NamespaceIsolation.Of(
                new PreviewNamespace("shop", "pr-1") { AllowsInternet = true, MayLoosen = isAdministrator }
                    .Put(state, 60, default)
                    .Cast<Create>()
                    .First()
                    .Resource as Namespace
            );
    }

    [Fact]
    public void The_migration_grants_what_was_in_use_once_and_a_lift_removes_the_old_policy()
    {
        const string Released = """
            apiVersion: v1
            kind: Namespace
            metadata: {name: shop--old, labels: {deploy.orchestrator/preview-of: shop} }
            ---
            apiVersion: networking.k8s.io/v1
            kind: NetworkPolicy
            metadata: {name: preview.isolation, namespace: shop--old}
            spec: {podSelector: {}, policyTypes: [Egress], egress: [{to: [{ipBlock: {cidr: 0.0.0.0/0} }]}]}
            """;
        var state = ManifestReader
            .Read([new("released.yaml", Released)])
            .Objects.Aggregate(Before, (all, each) => all.With(each.Resource));
        var pod = new Pod
        {
            Metadata = new() { Name = "web", Namespace = "team" },
            Spec = new(),
        };
        Assert.True(NamespaceIsolation.DeniesMetadata(Home(Migrated(Migrated(state).With(pod)), "team")));

        state = Migrated(state.With(pod));

        Assert.False(NamespaceIsolation.DeniesMetadata(Home(state, "team")));
        Assert.Equal(IsolationLevel.Internet, NamespaceIsolation.Of(state, "shop--old"));
        Assert.Empty(IsolationMigration.Plan(state));
        var lifted = state.With(Home(state, "shop--old").WithLevel(IsolationLevel.None));
        Assert.IsType<Delete>(Assert.Single(IsolationMigration.Plan(lifted)));

        static ClusterState Migrated(ClusterState before) =>
            IsolationMigration
                .Plan(before)
                .Aggregate(before, (all, each) => all.With((each as Create)?.Resource ?? ((Update)each).Resource));
    }

    [Fact]
    public void A_rollback_lifts_no_isolation_and_lowers_no_level()
    {
        var now = Put(Before, "pr-1");
        var preview = Home(now, "shop--pr-1");
        var lifted = preview.WithLevel(IsolationLevel.None);
        var labels = preview.Metadata.Labels.Where(each => each.Key != NamespaceIsolation.PodSecurityLabel);
        var then = now.With(lifted with { Metadata = lifted.Metadata with { Labels = labels.ToDictionary() } });

        Assert.Empty(Rollback.Decide(then, now, _ => true, () => "uid").Operations);
    }

    static Namespace Home(ClusterState state, string name) => (Namespace)state.Find(new(Namespace.KindName, "", name))!;

    static ClusterState Put(ClusterState state, string name) =>
        new PreviewNamespace("shop", name)
            .Put(state, 60, DateTimeOffset.UnixEpoch)
            .Cast<Create>()
            .Aggregate(state, (all, each) => all.With(each.Resource));
}
