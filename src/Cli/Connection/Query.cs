using System.CommandLine;
using Grpc.Core;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;

namespace Orchestrator.Cli.Connection;

/// <summary>Where, and by which labels and fields, objects are looked for.</summary>
sealed record Query(string Namespace, string Selector)
{
    /// <summary>Objects in one response, as with kubectl: enough that few are needed, few enough that each comes soon.</summary>
    const int PageSize = 500;

    /// <summary>A field selector.</summary>
    public string Fields { get; init; } = "";

    /// <summary>The moment that is looked back to; null for the present.</summary>
    public Moment? At { get; init; }

    public Consistency Consistency { get; init; }

    /// <summary>Takes the server's warnings, such as that a status is stale; null drops them.</summary>
    public Action<string>? Warn { get; init; }

    public static Option<string> FieldsOption() =>
        new("--field-selector")
        {
            Description = "only objects with these fields: spec.nodeName=n1,status.phase!=Running",
        };

    /// <summary>The value of <see cref="FieldsOption"/>.</summary>
    /// <exception cref="CliException">It is given together with names.</exception>
    public static string FieldsOf(string? given, IEnumerable<Target> targets) =>
        given is { Length: > 0 } && targets.Any(target => target.Name is not null)
            ? throw new CliException("give either names or --field-selector")
            : given ?? "";

    /// <summary>One term of a field selector.</summary>
    public static string FieldIs(string label, string value) =>
        $"{label}={value.Replace("\\", "\\\\").Replace(",", "\\,").Replace("=", "\\=")}";

    public static Task<IReadOnlyList<Resource>> PodsOnAsync(
        ClusterConnection cluster,
        string node,
        string selector,
        CancellationToken token
    ) =>
        new Query("", selector) { Fields = FieldIs("spec.nodeName", node) }.FindAsync(
            cluster,
            new Target(KnownKinds.Of(Pod.KindName), null),
            token
        );

    public async Task<IReadOnlyList<Resource>> FindAsync(
        ClusterConnection cluster,
        Target target,
        CancellationToken token
    )
    {
        if (target.Name is { } name)
        {
            var get = new GetRequest
            {
                Kind = target.Kind.StorageName,
                Namespace = Namespace,
                Name = name,
                At = At,
                Consistency = Consistency,
            };
            return
            [
                (
                    await cluster.AskAsync(client =>
                        client.GetAsync(get, cancellationToken: token).WithWarningsAsync(Warn)
                    )
                ).ToResource(),
            ];
        }

        var list = new ListRequest
        {
            Kind = target.Kind.StorageName,
            Namespace = Namespace,
            Selector = Selector,
            FieldSelector = Fields,
            At = At,
            Consistency = Consistency,
            Limit = PageSize,
        };
        var found = new List<Resource>();
        while (true)
        {
            var reply = await cluster.AskAsync(client =>
                client.ListAsync(list, cancellationToken: token).WithWarningsAsync(Warn)
            );
            found.AddRange(reply.Resources.Select(message => message.ToResource()));
            if (reply.Continue.Length == 0)
                return found;
            list.Continue = reply.Continue;
        }
    }

    /// <summary>
    /// For commands that only read: <c>endpoints NAME</c> is the EndpointSlice of that name, else the Endpoints, else the
    /// slices of the Service.
    /// </summary>
    public async Task<IReadOnlyList<Resource>> FindToShowAsync(
        ClusterConnection cluster,
        Target target,
        CancellationToken token
    )
    {
        try
        {
            return await FindAsync(cluster, target, token);
        }
        catch (RpcException absent) when (absent.StatusCode == StatusCode.NotFound && target.IsEndpointsAlias)
        {
            var endpoints = await FindAsync(cluster, new Target(KnownKinds.Of(KnownKinds.Endpoints), null), token);
            if (endpoints.FirstOrDefault(each => each.Name == target.Name) is { } named)
                return [named];
            var slices = await FindAsync(cluster, target with { Name = null }, token);
            if (slices.Cast<EndpointSlice>().Where(slice => slice.Service == target.Name).ToList() is [_, ..] own)
                return own;
            throw;
        }
    }

    /// <summary>The objects of a kind; none if it is a custom kind that the server does not serve.</summary>
    public async Task<IReadOnlyList<Resource>> FindIfServedAsync(
        ClusterConnection cluster,
        ResourceDefinition kind,
        CancellationToken token
    )
    {
        try
        {
            return await FindAsync(cluster, new Target(kind, null), token);
        }
        catch (RpcException old) when (KnownKinds.IsUnknownKind(old))
        {
            return [];
        }
    }

    /// <summary>Each object by its name, where a kind stands for all that are found.</summary>
    public async Task<IReadOnlyList<Target>> NamedAsync(
        ClusterConnection cluster,
        IReadOnlyList<Target> targets,
        CancellationToken token
    )
    {
        var named = new List<Target>();
        foreach (var target in targets)
        {
            if (target.Name is not null)
                named.Add(target);
            else
                named.AddRange(
                    (await FindAsync(cluster, target, token)).Select(resource => target with { Name = resource.Name })
                );
        }

        return named;
    }

    public string NothingFound(IReadOnlyList<Target> wanted) =>
        wanted.All(target => !target.Kind.Namespaced) || Namespace.Length == 0
            ? "No resources found."
            : $"No resources found in {Namespace} namespace.";
}
