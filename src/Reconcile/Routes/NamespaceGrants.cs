using System.Globalization;
using System.Net;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Routes;

/// <summary>What an administrator gives a namespace at the ingress, by annotations of the Namespace.</summary>
public static class NamespaceGrants
{
    public const string Prefix = "ingress.orchestrator/";
    public const string Hosts = Prefix + "hosts";
    public const string AllowedUpstreams = Prefix + "allowed-upstreams";
    public const string LimitFactor = Prefix + "limit-factor";

    const int MaxFactor = 100;

    /// <summary>Why an annotation with <see cref="Prefix"/> is invalid; null if it is valid.</summary>
    public static string? Problem(string key, string value) =>
        key switch
        {
            Hosts => Items(value).All(IsHost)
                ? null
                : "must list host names in lower case, such as shop.example.com,*.shop.example.com",
            AllowedUpstreams => Items(value).All(IsRange) ? null : "must list address ranges, such as 192.0.2.7/32",
            LimitFactor => Factor(value) is null ? $"must be a number from 1 to {MaxFactor}" : null,
            _ => $"is unknown; a Namespace takes {Hosts}, {AllowedUpstreams} and {LimitFactor}",
        };

    internal static string[] HostsOf(Namespace home) => Items(home.Metadata.Annotations.GetValueOrDefault(Hosts));

    /// <summary>In CIDR notation.</summary>
    internal static string[] UpstreamsOf(ClusterState state, string @namespace) =>
        Array.FindAll(Items(Read(state, @namespace, AllowedUpstreams)), IsRange);

    internal static int FactorOf(ClusterState state, string @namespace) =>
        Factor(Read(state, @namespace, LimitFactor)) ?? 1;

    static string? Read(ClusterState state, string @namespace, string key) =>
        state.Find<Namespace>(Namespace.KindName, "", @namespace)?.Metadata.Annotations.GetValueOrDefault(key);

    static string[] Items(string? text) =>
        text?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];

    static int? Factor(string? text) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out var factor) && factor is >= 1 and <= MaxFactor
            ? factor
            : null;

    static bool IsRange(string text) => IPNetwork.TryParse(text, out _);

    static bool IsHost(string text) =>
        (text is ['*', '.', .. var rest] ? rest : text)
            .Split('.')
            .All(label =>
                label.Length > 0 && label.All(each => each is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '-')
            );
}
