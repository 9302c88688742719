using System.CommandLine;
using Orchestrator.Cli.Commands;
using Orchestrator.Cli.Commands.Applications.Images;
using Orchestrator.Cli.Commands.Applications.Rollouts;
using Orchestrator.Cli.Connection;

namespace Orchestrator.Cli;

sealed class ImagesCli : CliModule
{
    public override IEnumerable<string> Examples =>
        [
            "orch image build -t web:1 --target runtime --build-arg VERSION=1.4 --secret id=npm,src=.npmrc .",
            "orch image build -t web:1 .",
            "orch image export web:1 web.tar",
            "orch image import web.tar --name web:1",
            "orch image inspect web:1",
            "orch image ls",
            "orch image prune --all --dry-run",
            "orch image verify web:1 --node n1",
            "orch image push web:1 registry.example.com/shop/web:1",
            "orch image rm web:1",
            "orch image token --ca-file certs/ca.crt | podman login --cert-dir certs -u orch --password-stdin 10.0.0.1:6440",
        ];

    public override IEnumerable<(string Group, Command Command)> Commands(SharedOptions shared) =>
        [(CommandGroups.Applications, ImageCommand.Create(shared))];

    public override Task<Revision> PinAsync(ClusterConnection cluster, Revision revision, CancellationToken token) =>
        RevisionImages.PinAsync(cluster, revision, token);
}
