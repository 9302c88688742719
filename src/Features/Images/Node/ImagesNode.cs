using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Builds;

namespace Orchestrator.NodeAgent;

sealed class ImagesNode : NodeModule
{
    public override void AddTo(AgentParts agent, AgentHooks hooks)
    {
        BuildService builds = new(
            agent.Options,
            agent.Images,
            agent.Repairs,
            agent.Network,
            agent.Policies,
            agent.Names,
            agent.Time,
            agent.Log
        );
        hooks.Owned.Add(builds);
        hooks.KeepImages = builds.With;
        hooks.Calls[Call.RequestOneofCase.Build] = (asker, _, cancel) => builds.ServeAsync(asker, cancel);
        hooks.Loops["build cleanup"] = builds.RunAsync;
    }

    public override IEnumerable<string> MountDirectories(NodeAgentOptions options) =>
        Workspace.Found(options).Select(build => build.DataDirectory);
}
