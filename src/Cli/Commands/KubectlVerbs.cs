namespace Orchestrator.Cli.Commands;

/// <summary>The commands of kubectl that orch leaves to it.</summary>
static class KubectlVerbs
{
    /// <summary>What to use in place of a command that orch lacks; null if kubectl has none of that name.</summary>
    /// <param name="group">The command that it was typed after, such as <c>orch set</c>.</param>
    public static string? Hint(string group, string word) =>
        Below(group).Split(' ').Contains(word)
            ? $"; use `kubectl{group["orch".Length..]} {word}`, after `orch kubeconfig --merge` has set kubectl up"
            : null;

    static string Below(string group) =>
        group switch
        {
            "orch" =>
                "api-versions auth autoscale certificate cluster-info debug events explain expose kustomize plugin proxy replace",
            "orch set" => "env resources selector serviceaccount subject",
            "orch create" =>
                "clusterrole clusterrolebinding cronjob deploy deployment ingress pdb poddisruptionbudget priorityclass quota role rolebinding sa service serviceaccount svc token",
            _ => "",
        };
}
