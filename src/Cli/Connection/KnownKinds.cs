using Grpc.Core;
using Orchestrator.ApiMachinery.Registry;

namespace Orchestrator.Cli.Connection;

/// <summary>The kinds that orch knows, and how it names them.</summary>
static class KnownKinds
{
    public const string Endpoints = "Endpoints";

    public static IEnumerable<ResourceDefinition> All => BuiltInResources.Registry.Stored();

    /// <summary>With the cluster's custom kinds.</summary>
    public static IEnumerable<ResourceDefinition> Served => KindDiscovery.Kinds?.Stored() ?? All;

    /// <summary>The kind that a user means by a word, or null.</summary>
    public static ResourceDefinition? Named(string word) =>
        BuiltInResources.Registry.FindByWord(word) ?? KindDiscovery.Kinds?.FindByWord(word);

    public static ResourceDefinition? Find(string storageName) =>
        BuiltInResources.Registry.FindByStorageName(storageName) ?? KindDiscovery.Kinds?.FindByStorageName(storageName);

    /// <exception cref="CliException">A newer server has sent a kind that this program lacks.</exception>
    public static ResourceDefinition Of(string storageName) =>
        Find(storageName) ?? throw new CliException($"this orch does not know the kind {storageName}; upgrade it");

    public static bool IsUnknownKind(RpcException failure) =>
        failure.StatusCode == StatusCode.InvalidArgument
        && failure.Status.Detail.StartsWith("there is no kind", StringComparison.Ordinal);

    /// <inheritdoc cref="ObjectText.NameOf"/>
    public static string NameOf(string storageName, string name) => ObjectText.NameOf(storageName, name);
}
