using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;

namespace Orchestrator.Cli;

/// <summary>Prints a command's help, followed by its examples.</summary>
sealed class HelpExamples : SynchronousCommandLineAction
{
    /// <summary>A group of commands shows the first few of its subcommands' examples.</summary>
    const int MaxShown = 4;

    static readonly string[] Overview = ["orch status", "orch apply -f web.yaml", "orch why ingress/shop"];

    static readonly string[] All =
    [
        "orch alert add ops --url-file slack-url.txt",
        "orch alert ls",
        "orch alert rm ops",
        "orch alert silence node/n1 --for 2h",
        "orch alert test ops",
        "orch alert unsilence 3f2a9c01de",
        "orch annotate deployment/web kubernetes.io/change-cause=v2",
        "orch api-resources --api-group apps",
        "orch apply -f web.yaml",
        "orch attach shell -it",
        "orch ca rotate",
        "orch ca status",
        "orch cluster activate",
        "orch cluster add s4 10.0.0.4",
        "orch cluster backup cluster.backup",
        "orch cluster backups contents -n shop",
        "orch cluster backups diff -n shop",
        "orch cluster backups extract uploads invoices/17.pdf --to 17.pdf",
        "orch cluster backups files uploads invoices",
        "orch cluster backups ls",
        "orch cluster backups now --verify",
        "orch cluster backups restore -n shop --to-namespace shop-copy",
        "orch cluster backups restore-mount /srv/blog/data --overwrite",
        "orch cluster backups schedule s3:https://s3.example.com/backups/prod --key-file recovery.key",
        "orch cluster backups status --wait",
        "orch cluster backups suspend",
        "orch cluster encryption",
        "orch cluster members",
        "orch cluster promote s4",
        "orch cluster purge-secret db -n shop",
        "orch cluster reboot -f cluster.yaml",
        "orch cluster recover",
        "orch cluster remove s2",
        "orch cluster restore",
        "orch cluster rotate-key",
        "orch cluster status",
        "orch cluster check",
        "orch cluster check --bundle report.json",
        "orch cluster up -f cluster.yaml --packages artifacts/packages",
        "orch cluster upgrade -f cluster.yaml --packages artifacts/packages",
        "orch completion bash > /etc/bash_completion.d/orch",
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
        "orch config credential /var/lib/orchd/admin.json default",
        "orch config current-context",
        "orch config delete-context staging",
        "orch config get-contexts",
        "orch config import admin.json --name production",
        "orch config set-context --current --namespace shop",
        "orch config use-context production",
        "orch cordon n1",
        "orch cp web-1:/etc/nginx ./nginx",
        "orch create configmap settings --from-literal MODE=fast",
        "orch create job backup-now --from cronjob/backup",
        "orch create namespace shop",
        "orch create secret docker-registry pull --docker-server registry.example --docker-username ci --docker-password TOKEN",
        "orch create secret generic db --from-file password=./password.txt",
        "orch create secret tls shop --cert tls.crt --key tls.key",
        "orch dashboard --port 8001 --no-open",
        "orch delete -f web.yaml",
        "orch deploy --host shop.example.com",
        "orch deploy --preview pr-12 --ttl 3d",
        "orch deploy --rollback",
        "orch describe pod web-1",
        "orch diff --from 30m -n shop",
        "orch drain n1 --ignore-daemonsets",
        "orch edit deployment/web",
        "orch exec web-1 -it -- sh",
        "orch get pods -l app=web -o wide",
        "orch history deployment/web --from 1h",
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
        "orch kubeconfig --merge",
        "orch label node n1 disk=ssd",
        "orch logs deployment/web -f --tail 20",
        "orch logs deployment/web --history --since 3d --until 2d --grep timeout",
        "orch node rm n1",
        "orch patch deploy/web -p '{\"spec\":{\"minReadySeconds\":5}}'",
        "orch plan -f web.yaml",
        "orch plan add 2x4c8g",
        "orch plan drain n1",
        "orch plan lose zone=a",
        "orch port-forward service/web 8080:80",
        "orch rebalance --dry-run",
        "orch rebalance --spread",
        "orch rollback -n shop --to 14:05 --dry-run",
        "orch rollout history deployment/web",
        "orch rollout pause deployment/web",
        "orch rollout promote deployment/web",
        "orch rollout restart deployment/web",
        "orch rollout resume deployment/web",
        "orch rollout status deployment/web --timeout 5m",
        "orch rollout undo deployment/web --to-revision 3",
        "orch run shell --image busybox -it --rm -- sh",
        "orch scale deployment/web --replicas 5",
        "orch set image deploy/web web=nginx:1.27",
        "orch sim place --nodes nodes.jsonl --pods pods.jsonl -o summary",
        "orch status",
        "orch status --since 7d",
        "orch status --risks",
        "orch taint node n1 dedicated=db:NoSchedule",
        "orch token create --role agent --ttl 1h",
        "orch token ls",
        "orch token revoke a1b2c3",
        "orch top --since 7d",
        "orch top nodes",
        "orch top routes --since 1d",
        "orch top pods -A --sort-by memory",
        "orch top volumes -A --sort-by used",
        "orch uncordon n1",
        "orch user add ci --app shop > ci.yaml",
        "orch user add deploy --role edit -n shop > deploy.yaml",
        "orch user ls",
        "orch user revoke deploy",
        "orch user confirm ann deploy",
        "orch version --client",
        "orch volume adopt pvc-7610801a-84e4-4e30-bc1a-a970101a7ced --claim old-data",
        "orch volume backup data-postgres-0 --schedule \"0 3 * * *\" --keep-daily 7",
        "orch volume backups data-postgres-0",
        "orch volume list -A",
        "orch volume move data-postgres-0 --to n2",
        "orch volume replicate data-postgres-0",
        "orch volume promote data-postgres-0 --machine-is-off",
        "orch volume purge --trash --dry-run",
        "orch volume restore data-postgres-0 --overwrite",
        "orch wait pod -l app=web --for condition=Ready --timeout 2m",
        "orch why ingress/shop",
    ];

    public override bool ClearsParseErrors => true;

    /// <param name="command">Its full name, such as <c>orch rollout undo</c>.</param>
    public static IEnumerable<string> Of(string command) =>
        command == "orch"
            ? Overview
            : All.Where(each => $"{each} ".StartsWith($"{command} ", StringComparison.Ordinal)).Take(MaxShown);

    public override int Invoke(ParseResult parseResult)
    {
        var exit =
            parseResult.CommandResult.Command is RootCommand
                ? GroupedHelp.Print(parseResult)
                : new HelpAction().Invoke(parseResult);
        var output = parseResult.InvocationConfiguration.Output;
        output.WriteLine("Examples:");
        foreach (var example in Of(CommandLine.NameOf(parseResult.CommandResult.Command)))
            output.WriteLine($"  {example}");
        return exit;
    }
}
