using Orchestrator.Model.Certificates;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Certificates;
using Orchestrator.Reconcile.Routes;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Acme;

/// <summary>The certificates of the previews of the application in the namespace default.</summary>
public sealed partial class CertificateLoopTests
{
    const string HttpAndDns = $"{{'http01': {{'ingress': {{}}}}}}, {DnsSolver}";

    [Fact]
    public async Task Previews_beyond_the_budget_wait_for_a_week_and_production_does_not()
    {
        await using var authority = await Authority.StartAsync(Port, clock: _time);
        await PutAsync([Issuer(authority), .. Preview("last", "last.shop.example")]);
        await SpendAsync(PreviewBudget.PerWeek - 1, "gone.blog.shop.example");
        Begin();
        await PreviewReasonAsync("last", "Issued");

        await PutAsync([.. Preview("late", "late.shop.example"), .. Preview("other", "pr.other.example")]);
        await PutAsync(Ingress("web", "shop.example"));

        Assert.Contains(
            "shop.example has had 20 this week",
            (await PreviewReasonAsync("late", PreviewNames.RateLimited)).Message
        );
        await PreviewReasonAsync("other", "Issued");
        await SecretAsync();
        await Eventually.HoldsAsync(() => IsReady() == ConditionStatus.True, "the issuer is ready");
        Assert.Equal(3, authority.Orders);
        _time.Advance(TimeSpan.FromDays(7));
        await PutAsync(Ingress("wakes")); // its timer may have been set after that
        await PreviewReasonAsync("late", "Issued");
    }

    [Fact]
    public async Task An_order_of_a_preview_that_fails_costs_nothing()
    {
        await using var authority = await Authority.StartAsync(Port);
        await PutAsync([Issuer(authority), .. Preview("pr", Elsewhere)]);
        Begin();

        await PreviewReasonAsync("pr", "NotIssued");

        Assert.Equal("", Assert.IsType<Model.Meta.Record>(_store.Current.Find(PreviewBudget.Key)).Data);
    }

    [IsolatedFact]
    public async Task DNS01_gives_previews_one_wildcard_whose_key_stays_in_the_applications_namespace()
    {
        await using var site = await DnsSite.StartAsync(Port);
        await PutAsync(
            Credentials(("tsig", site.Bind.KeySecret)),
            DnsIssuer(site, HttpAndDns),
            Production("www.example.test")
        );
        Assert.Single(CertificateOrders.Wanted(_store.Current));
        await PutAsync([.. Preview("a", "a.www.example.test"), .. Preview("b", "b.www.example.test")]);
        Begin(lego: site.Lego);

        var condition = await PreviewReasonAsync("a", PreviewNames.SharedCertificate);

        var state = _store.Current;
        var wildcard = KeyPair.In(state.Find<Secret>(Secret.KindName, "default", "previews.tls.www.example.test"));
        Assert.Equal(ConditionStatus.True, condition.Status);
        Assert.EndsWith($" {wildcard?.Fingerprint}", condition.Message);
        Assert.Equal(
            ["a.www.example.test", "b.www.example.test"],
            RouteReconciler
                .Compute(state)
                .Certificates.Where(each => each.Id.Contains("previews.tls"))
                .SelectMany(each => each.Hosts)
        );
        Assert.All(state.All<Secret>(Secret.KindName), secret => Assert.Equal("default", secret.Namespace));
        Assert.Null(state.Find(PreviewBudget.Key));
    }

    [Fact]
    public async Task A_preview_orders_its_own_certificate_while_the_wildcard_fails()
    {
        await using var authority = await Authority.StartAsync(Port);
        var solvers = Model.ModelJson.Decode<AcmeIssuer>(
            System.Text.Encoding.UTF8.GetBytes($"{{'solvers': [{HttpAndDns}]}}".Replace('\'', '"'))
        );
        var issuer = Issuer(authority);
        await PutAsync([
            issuer with
            {
                Spec = new() { Acme = issuer.Spec.Acme! with { Solvers = solvers.Solvers } },
            }, // its credentials are missing
            Production("shop.example"),
            .. Preview("pr", "pr.shop.example"),
        ]);
        var certificates = RouteCertificateShim
            .Reconcile(_store.Current, new Ids(1))
            .Cast<Create>()
            .Select(each => each.Resource)
            .ToArray();
        Assert.Equal(["previews.tls.shop.example", "web"], certificates.Select(each => each.Name).Order());
        await PutAsync(certificates);
        Begin();

        await PreviewReasonAsync("pr", "Issued");

        Assert.Equal(ConditionStatus.True, (await ReasonAsync("web", "Issued")).Status);
    }

    static Ingress Production(string host) =>
        Ingress("web") with
        {
            Spec = new() { Tls = [new() { Hosts = [host], SecretName = "web" }], Rules = [new() { Host = host }] },
        };

    static Resource[] Preview(string name, string host)
    {
        var (home, route) = (PreviewNames.NamespaceOf("default", name), Production(host));
        var labels = new Dictionary<string, string> { [PreviewNames.ParentLabel] = "default" };
        return
        [
            new Namespace
            {
                Metadata = new() { Name = home, Labels = labels },
            },
            route with
            {
                Metadata = route.Metadata with { Namespace = home, Uid = home },
            },
        ];
    }

    async Task SpendAsync(int count, string host)
    {
        CertificateOrder order = new("default--last", "gone", [host], "le");
        for (var i = 0; i < count; i++)
        {
            var spent = PreviewBudget.Spend(_store.Current, order, _time.GetUtcNow(), "budget");
            await PutAsync((spent as Create)?.Resource ?? Assert.IsType<Update>(spent).Resource);
        }
    }

    Task<Condition> PreviewReasonAsync(string name, string reason) =>
        Eventually.GetAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromMilliseconds(200)); // it waits for the authority
                var route = _store.Current.Find<Ingress>(Model.Services.Ingress.KindName, $"default--{name}", "web");
                return
                    route?.Status.Conditions.Find(CertificateConditions.Ready) is { } condition
                    && condition.Reason == reason
                    ? condition
                    : null;
            },
            $"preview {name} is {reason}"
        );
}
