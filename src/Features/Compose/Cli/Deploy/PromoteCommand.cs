using System.CommandLine;
using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Cli.Commands.Applications.Images;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Deploy;
using Orchestrator.Model.Meta;

namespace Orchestrator.Cli.Commands.Applications.Deploy;

/// <summary><c>orch app promote</c>: releases another application's images and files, with this one's variables and hosts.</summary>
static class PromoteCommand
{
    public static Command Create(ComposeOptions options)
    {
        Option<string> from = new("--from")
        {
            Description = "the namespace of the staging application, or NAMESPACE/PROJECT if it has several",
            Required = true,
        };
        var allow = Consent.Option();
        Command command = new("promote", "Release the images that another application runs, without a build.")
        {
            from,
            allow,
        };
        command.SetAction(
            (parsed, token) =>
                ReleaseChange.RunAsync(
                    options,
                    parsed,
                    Consent.Of(parsed.GetValue(allow)),
                    async (objects, last) =>
                        Of(
                            objects,
                            last,
                            await StagingAsync(objects, parsed.GetRequiredValue(from), token),
                            parsed.GetRequiredValue(from)
                        ),
                    token
                )
        );
        return command;
    }

    static async Task<Release> StagingAsync(ProjectObjects own, string name, CancellationToken token)
    {
        var parts = name.Split('/', 2);
        var project = parts.ElementAtOrDefault(1)
            ?? await DeployState.ProjectsAsync(own.Cluster, parts[0], token) switch
            {
                [var only] => only,
                [] => throw new CliException($"namespace {parts[0]} has no application of `orch deploy`"),
                var all => throw new CliException(
                    $"choose one of {string.Join(", ", all.Select(each => $"{parts[0]}/{each}"))} with --from"
                ),
            };
        if ((parts[0], project) == (own.Namespace, own.Project))
            throw new CliException($"{name} is the application that would get the release; name production with -p");
        var store = await ReleaseStore.OpenAsync(new(own.Cluster, project, parts[0]), token);
        var release = await store.ServingAsync(token);
        return
            store.Summaries.FirstOrDefault(each => each.Number == release.Summary?.Number)?.Status
            == ReleaseStatus.Succeeded
            ? release
            : throw new CliException(
                $"release {release.Summary?.Number} of {name} has not succeeded, so it is not promoted"
            );
    }

    static ReleaseChange Of(ProjectObjects objects, Release last, Release staging, string name)
    {
        // Staging's own Compose files or profiles would bring its settings to production.
        var sharesFiles =
            staging.Settings.Files.SequenceEqual(last.Settings.Files)
            && staging.Settings.Profiles.SequenceEqual(last.Settings.Profiles);
        if (!sharesFiles)
            Console.Error.WriteLine(
                $"note: {name} was deployed with other files or profiles, so only its images are promoted"
            );
        var source = sharesFiles && staging.Source is { } other ? other with { Home = last.Source?.Home } : last.Source;
        var request = ReleaseRequest.Of(objects, last with { Source = source });
        foreach (
            var variable in ServiceVariables
                .OfBuilds(request.Project)
                .Intersect(last.Variables.ChangesTo(staging.Variables).Select(each => each.Name))
        )
            Console.Error.WriteLine(
                $"warning: the images were built with the {variable} of {name}, which differs here"
            );
        var origin = staging.Summary is { } summary
            ? summary with
            {
                Repository = last.Summary?.Repository,
                Folder = last.Summary?.Folder,
            }
            : null;
        return new(request with { Images = ImageAsync }, $"promote {name} release {origin?.Number}", origin);

        async Task<ReleaseImage?> ImageAsync(ConvertedService service, CancellationToken token)
        {
            if (service.Synced.Count > 0)
                await Console.Error.WriteLineAsync(
                    $"warning: the files of {string.Join(", ", service.Synced.Select(each => each.Claim.Key).Distinct())} in {service.Name} are not promoted; `orch deploy` copies them"
                );
            if (staging.Images.GetValueOrDefault(service.Name) is not { } image)
                return request.Images is { } own ? await own(service, token) : null;
            var target = service.Files?.Tag ?? service.Image;
            // A namespace runs only its own images, and staging may delete its.
            var reference =
                NamespaceImages.NamespaceOf(target) == request.Target.Application
                && image.Reference.Contains('@', StringComparison.Ordinal)
                    ? await ImageCopy.CopyAsync(objects.Cluster, image.Reference, target.Split('@')[0], token)
                    : image.Reference;
            return image with { Name = service.Image, Reference = reference };
        }
    }
}
