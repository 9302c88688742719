using System.CommandLine;
using Orchestrator.Cli.Commands;
using Orchestrator.Cli.Commands.Administration;
using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Cli.Commands.Applications.Deploy;

namespace Orchestrator.Cli;

sealed class ComposeCli : CliModule
{
    public override IEnumerable<string> Examples =>
        [
            "orch app status -p shop",
            "orch app releases",
            "orch app run web python manage.py shell",
            "orch app promote --from staging",
            "orch app diff 7 9",
            "orch app exec web sh",
            "orch app logs --follow web",
            "orch app maintenance on",
            "orch app previews",
            "orch app ps",
            "orch app redirect www.example.com",
            "orch compose build --no-cache web",
            "orch compose config -f compose.yaml -f prod.yaml",
            "orch compose convert > shop.yaml",
            "orch compose down --volumes",
            "orch compose logs --follow --tail 20 web",
            "orch compose logs --history --since 2d --grep timeout web",
            "orch compose cp db:/backup.sql .",
            "orch compose exec -u postgres db psql",
            "orch compose kill --signal SIGHUP web",
            "orch compose ls --all",
            "orch compose port web 80",
            "orch compose ps web",
            "orch compose pull",
            "orch compose restart web",
            "orch compose rm --stop web",
            "orch compose run --rm web migrate",
            "orch compose scale worker=3",
            "orch compose start db",
            "orch compose stop --timeout 30 db",
            "orch compose top web",
            "orch compose version --short",
            "orch compose wait migrate",
            "orch compose watch",
            "orch compose up --wait",
            "orch compose up -d",
            "orch deploy --host shop.example.com",
            "orch deploy --preview pr-12 --ttl 3d",
            "orch deploy --rollback",
            "orch env set API_KEY=k3y LOG_LEVEL=info",
            "orch env list",
            "orch env import production.env",
            "orch env unset LOG_LEVEL",
            "orch env get LOG_LEVEL",
            "orch user add shop-ci --app shop > ci.yaml",
        ];

    public override IEnumerable<(string Group, Command Command)> Commands(SharedOptions shared) =>
        [
            (CommandGroups.Applications, DeployCommand.Create(shared)),
            (CommandGroups.Applications, AppCommand.Create(shared)),
            (CommandGroups.Applications, EnvCommand.Create(shared)),
            (CommandGroups.Applications, ComposeCommand.Create(shared)),
        ];

    public override string[] Rewrite(string[] words) => ComposeArguments.Plain(words);

    public override Task ExplainMissAsync(SharedOptions shared, ParseResult parsed) =>
        NamespaceHint.PrintAsync(shared, parsed);

    public override IUserPreset UserPreset() => new DeployUser();
}
