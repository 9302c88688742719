using System.CommandLine;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Policies;

namespace Orchestrator.Cli.Commands.Administration;

/// <summary><c>orch isolation</c>: what previews and restored copies may reach.</summary>
static class IsolationCommand
{
    public static Command Create(SharedOptions shared) =>
        new("isolation", "List, lift and enforce the isolation of previews and restored namespaces.")
        {
            List(shared),
            Change(shared, lifts: true),
            Change(shared, lifts: false),
        };

    static Command List(SharedOptions shared)
    {
        Command command = new("ls", "List the isolated namespaces, and those with an exception.")
        {
            Aliases = { "list" },
        };
        command.SetAction(
            async (parsed, token) =>
            {
                using var cluster = shared.Connect(parsed);
                var all = await new Query("", "").FindAsync(
                    cluster,
                    new(KnownKinds.Of(Namespace.KindName), null),
                    token
                );
                var rows =
                    from home in all.Cast<Namespace>()
                    where
                        NamespaceIsolation.Of(home) != IsolationLevel.None
                        || home.Metadata.Annotations.Keys.Any(key =>
                            key.StartsWith(NamespaceIsolation.Prefix, StringComparison.Ordinal)
                        )
                    select Row(home);
                Console.Write(TextTable.Text(["NAMESPACE", "ISOLATION", "NEW PREVIEWS", "CLOUD METADATA"], [.. rows]));
                return 0;
            }
        );
        return command;
    }

    static string[] Row(Namespace home) =>
        [
            home.Name,
            NamespaceIsolation.Of(home).Text(),
            PreviewNames.ParentOf(home) is null ? NamespaceIsolation.OfNewPreviews(home).Text() : "-",
            NamespaceIsolation.Of(home) != IsolationLevel.None || NamespaceIsolation.DeniesMetadata(home)
                ? "denied"
                : "allowed",
        ];

    static Command Change(SharedOptions shared, bool lifts)
    {
        Argument<string> name = new("namespace");
        Option<bool> previews = new("--previews") { Description = "for the new previews of this application instead" };
        Option<bool> internet = new("--internet") { Description = "open only public addresses" };
        var command = lifts
            ? new Command("lift", "Let a namespace's pods and builds reach the outside, and use shared storage.")
            {
                name,
                previews,
                internet,
            }
            : new Command("enforce", "Let a namespace's pods reach only each other.") { name, previews };
        command.SetAction(
            async (parsed, token) =>
            {
                var (home, isForPreviews) = (parsed.GetRequiredValue(name), parsed.GetValue(previews));
                var level =
                    !lifts ? IsolationLevel.Full
                    : parsed.GetValue(internet) ? IsolationLevel.Internet
                    : IsolationLevel.None;
                using var cluster = shared.Connect(parsed);
                await cluster.PatchAsync<Namespace>(
                    new(Namespace.KindName, "", home),
                    (found, json) => Set(found, json, isForPreviews, level),
                    token
                );
                var reach = level switch
                {
                    IsolationLevel.Full => "reach only each other",
                    IsolationLevel.Internet => "reach each other and public addresses",
                    IsolationLevel.None => "are not isolated",
                };
                Console.WriteLine($"the pods of {(isForPreviews ? "new previews of" : "namespace")} {home} {reach}");
                return 0;
            }
        );
        return command;
    }

    static void Set(Namespace home, JsonObject json, bool isForPreviews, IsolationLevel level)
    {
        // `lift --internet` would otherwise cut a running application off.
        if (!isForPreviews && level == IsolationLevel.Internet && NamespaceIsolation.Of(home) == IsolationLevel.None)
            throw new CliException($"namespace {home.Name} is not isolated; for its previews, add --previews");
        json.At("metadata", "annotations")[
            isForPreviews ? NamespaceIsolation.PreviewsAnnotation : NamespaceIsolation.LevelAnnotation
        ] = level.Text();
    }
}
