using Orchestrator.Model.Pods;

namespace Orchestrator.Manifests.Validation;

/// <summary>The rules for pod-level resources and resize policies.</summary>
static class PodResourceValidation
{
    public static void Check(Findings findings, string path, PodSpec spec)
    {
        var containers = PodValidation.ContainersOf(path, spec);
        foreach (var (at, container) in containers)
            ResizePolicies(findings, $"{at}.resizePolicy", spec, container.ResizePolicy);
        if (spec.Resources is not { } own)
            return;
        PodValidation.Resources(findings, $"{path}.resources", own);
        foreach (var name in own.Requests.Keys.Union(own.Limits.Keys))
        {
            var at = $"{path}.resources.{(own.Requests.ContainsKey(name) ? "requests" : "limits")}.{name}";
            if (name.StartsWith("hugepages-", StringComparison.Ordinal))
                findings.Supported(false, at, "is stored but not enforced");
            else if (!ResourceNames.Compute.Contains(name))
            {
                findings.Add(at, "only cpu and memory can be set for a whole pod");
                continue;
            }

            var needed = spec.ContainerRequests(name);
            findings.Require(
                own.RequestOf(name) >= needed,
                at,
                $"is less than the {needed} that the containers request"
            );
        }

        foreach (var (at, container) in containers)
        {
            foreach (var (name, limit) in container.Resources.Limits)
            {
                if (own.Limits.TryGetValue(name, out var most))
                    findings.Require(
                        limit <= most,
                        $"{at}.resources.limits.{name}",
                        $"{limit} is more than the pod's limit {most}"
                    );
            }
        }
    }

    static void ResizePolicies(Findings findings, string path, PodSpec spec, IReadOnlyList<ResizePolicy> policies)
    {
        foreach (var (i, policy) in policies.Index())
        {
            findings.Require(
                ResourceNames.Compute.Contains(policy.ResourceName),
                $"{path}[{i}].resourceName",
                "must be cpu or memory"
            );
            findings.Require(
                spec.RestartPolicy != RestartPolicy.Never || policy.RestartPolicy == ResizeRestartPolicy.NotRequired,
                $"{path}[{i}].restartPolicy",
                "must be NotRequired in a pod with restartPolicy: Never"
            );
        }

        findings.Unique(policies, policy => policy.ResourceName, i => $"{path}[{i}].resourceName");
    }
}
