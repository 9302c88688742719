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
        "orch annotate deployment/web kubernetes.io/change-cause=v2",
        "orch api-resources --api-group apps",
        "orch apply -f web.yaml",
        "orch attach shell -it",
        "orch ca rotate",
        "orch ca status",
        "orch cluster add s4 10.0.0.4",
        "orch cluster backup cluster.backup",
        "orch cluster encryption",
        "orch cluster members",
        "orch cluster promote s4",
        "orch cluster purge-secret db -n shop",
        "orch cluster recover",
        "orch cluster remove s2",
        "orch cluster restore",
        "orch cluster rotate-key",
        "orch cluster status",
        "orch completion bash > /etc/bash_completion.d/orch",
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
        "orch delete -f web.yaml",
        "orch describe pod web-1",
        "orch diff --from 30m -n shop",
        "orch drain n1 --ignore-daemonsets",
        "orch edit deployment/web",
        "orch exec web-1 -it -- sh",
        "orch get pods -l app=web -o wide",
        "orch history deployment/web --from 1h",
        "orch isolation enforce shop-copy",
        "orch isolation lift shop-copy",
        "orch isolation lift shop --previews --internet",
        "orch isolation ls",
        "orch kubeconfig --merge",
        "orch label node n1 disk=ssd",
        "orch logs deployment/web -f --tail 20",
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
        "orch taint node n1 dedicated=db:NoSchedule",
        "orch token create --role agent --ttl 1h",
        "orch token ls",
        "orch token revoke a1b2c3",
        "orch uncordon n1",
        "orch user add deploy --role edit -n shop > deploy.yaml",
        "orch user ls",
        "orch user revoke deploy",
        "orch user confirm ann deploy",
        "orch version --client",
        "orch wait pod -l app=web --for condition=Ready --timeout 2m",
    ];

    public override bool ClearsParseErrors => true;

    /// <param name="command">Its full name, such as <c>orch rollout undo</c>.</param>
    public static IEnumerable<string> Of(string command) =>
        command == "orch"
            ? Overview
            : All.Concat(CliModules.All.SelectMany(module => module.Examples))
                .Where(each => $"{each} ".StartsWith($"{command} ", StringComparison.Ordinal))
                .Take(MaxShown);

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
