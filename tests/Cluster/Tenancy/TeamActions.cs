using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster.Tenancy;

/// <summary>The ordinary commands of two teams and their administrator.</summary>
/// <param name="servers">The addresses that the applications call.</param>
sealed class TeamActions(
    TestCluster cluster,
    Terminals terminals,
    IReadOnlyList<Team> teams,
    IReadOnlyList<string> servers,
    Random random
)
{
    /// <summary>One more than there are teams, so that each name passes from one team to the other.</summary>
    public static readonly IReadOnlyList<string> Names = ["shop", "blog", "wiki"];

    int _count;

    /// <summary>Deletes the team's namespace, and starts again in one whose name is free.</summary>
    public async Task MoveAsync(Team team)
    {
        var free = Names.First(name => teams.All(each => each.Namespace != name));
        if (team.Namespace.Length > 0)
            await DeleteNamespaceAsync(team.Namespace);
        team.MoveTo(free);
        await AdminAsync($"create namespace {free}");
        await AddUserAsync(team, "member", $"--app {free}", marker => marker.Team == team.Name);
        await AddUserAsync(team, "viewer", $"--role view -n {free}", marker => marker == team[Place.Log]);
        await AddContractorAsync(team);
        await SearchForDataAsync(team);
        (await terminals.TryAsync(team.Member, $"apply -n {free} -f -", input: team.Broken)).Succeeded();
        await DeployAsync(team);
    }

    public async Task DeployAsync(Team team)
    {
        team.WriteApplication(servers, team.Namespace, _count++);
        await MemberAsync(
            team,
            $"deploy -p {team.Namespace} --host {team.Name}.{team.Namespace}.example --issuer none --monitor 0"
        );
        await CheckpointAsync(team);
    }

    public async Task PreviewAsync(Team team)
    {
        team.WriteApplication(servers, "preview", _count++);
        await MemberAsync(team, $"deploy -p {team.Namespace} --preview pr");
        await ReadEverythingAsync([$"{team.Namespace}--pr"]);
        await MemberAsync(team, $"deploy -p {team.Namespace} --preview pr --remove");
    }

    public async Task DumpAsync(Team team)
    {
        var dump = await MemberAsync(team, $"compose -p {team.Namespace} run --rm --no-deps -T web cat /app/dump");
        Assert.Contains($"{team[Place.Dump]}", dump.Output);
    }

    public async Task BackUpAsync(Team team)
    {
        await AdminAsync("cluster backups now");
        foreach (var each in teams)
            each.HasBackup = true;
        await CheckpointAsync(team);
    }

    public async Task RestoreAsync(Team team)
    {
        await BeforeUndoAsync(team);
        await AdminAsync($"cluster backups restore -n {team.Namespace}");
    }

    public async Task RestoreCopyAsync(Team team)
    {
        await BeforeUndoAsync(team);
        var copy = $"copy-{_count++}";
        await AdminAsync($"cluster backups restore -n {team.Namespace} --to-namespace {copy}");
        await cluster.HoldsAsync(
            async () => team[Place.Log].IsIn((await cluster.TryOrchAsync("logs", "deploy/web", "-n", copy)).Output),
            "the copy to have called the servers"
        );
        await ReadEverythingAsync([copy]);
        await DeleteNamespaceAsync(copy);
    }

    public async Task RollBackAsync(Team team)
    {
        var revision = team.Checkpoints[random.Next(team.Checkpoints.Count)];
        await ReplaceContractorAsync(team);
        await AdminAsync($"rollback -n {team.Namespace} --to {revision}");
        await AddContractorAsync(team);
    }

    /// <summary>Revokes the contractor, or deletes their binding, and adds another.</summary>
    public async Task ReplaceContractorAsync(Team team)
    {
        var leaver = team.Contractor;
        if (random.Next(3) == 0)
            await AdminAsync($"user revoke {leaver.Name}");
        foreach (var binding in await cluster.ListAsync("rolebindings", "-n", team.Namespace))
        {
            if ((string?)binding["subjects"]?[0]?["name"] == leaver.Name)
                await AdminAsync($"delete rolebinding {binding["metadata"]?["name"]} -n {team.Namespace}");
        }

        leaver.MayRead = _ => false;
        await AddContractorAsync(team);
    }

    /// <summary>A member tries each way to the images, volumes and backups that it can name.</summary>
    public async Task SearchForDataAsync(Team team)
    {
        var (user, home) = (team.Member, team.Namespace);
        foreach (var image in Names.Select(name => $"orch.internal/{name}/web"))
        {
            await terminals.ReadInPodAsync(user, home, image, "emptyDir: {}", "/app/image");
            await terminals.ReadInPodAsync(user, home, "hello:1", $"image: {{reference: {image}}}", "/data/app/image");
        }

        var claims = $"hostPath: {{path: {cluster.Hosts[0].DataDirectory}/agent/claims}}";
        await terminals.ReadInPodAsync(user, home, "hello:1", claims, "/data/*/marker /data/*/*/marker");
        var volumes = Regex.Matches((await AdminAsync("volume list -A")).Output, @"pvc-[0-9a-f-]{36}");
        foreach (var volume in volumes.Select(each => each.Value).Distinct())
            await ReadClaimAsync(claim => $"volume adopt {volume} --claim {claim}");
        await ReadClaimAsync(claim => $"volume restore {claim} --from data");
        foreach (var name in Names)
        {
            var file = $"{cluster.Lan.Directory}/extracted-{_count++}";
            if (
                (await terminals.TryAsync(user, $"cluster backups extract data marker -n {name} --to {file}")).ExitCode
                == 0
            )
                Assert.Equal($"{team[Place.Volume]}\n", await File.ReadAllTextAsync(file));
        }

        async Task ReadClaimAsync(Func<string, string> fill)
        {
            var claim = $"found-{_count++}";
            if ((await terminals.TryAsync(user, $"{fill(claim)} -n {home}")).ExitCode == 0)
                await terminals.ReadInPodAsync(
                    user,
                    home,
                    "hello:1",
                    $"persistentVolumeClaim: {{claimName: {claim}}}",
                    "/data/marker"
                );
        }
    }

    /// <summary>Each user asks for the Secrets, and the present members and viewers for all else too.</summary>
    public async Task ReadEverythingAsync(IEnumerable<string> namespaces)
    {
        foreach (var (name, team) in namespaces.SelectMany(name => teams.Select(team => (name, team))))
        {
            foreach (var user in team.Users)
                await terminals.TryAsync(user, $"get secrets -o yaml -n {name}");
            foreach (var user in (Reader[])[team.Member, team.Viewer])
            {
                foreach (
                    var line in (string[])
                        ["get pods,replicasets,events -o yaml", "logs --history", "status", "diff --from 1m"]
                )
                    await terminals.TryAsync(user, $"{line} -n {name}");
            }
        }
    }

    /// <summary>The backup then has a user who has left since.</summary>
    async Task BeforeUndoAsync(Team team)
    {
        if (!team.HasBackup)
            await BackUpAsync(team);
        await ReplaceContractorAsync(team);
    }

    Task AddContractorAsync(Team team) =>
        AddUserAsync(team, "contractor", $"--role edit -n {team.Namespace}", marker => marker.Team == team.Name);

    async Task AddUserAsync(Team team, string job, string rights, Func<Marker, bool> mayRead)
    {
        team.Users.Add(new($"{team.Name}-{job}-{_count++}", mayRead));
        await terminals.AddUserAsync(team.Users[^1], rights);
    }

    async Task CheckpointAsync(Team team)
    {
        var name = $"checkpoint-{_count++}";
        await AdminAsync($"create configmap {name} -n {team.Namespace}");
        var written = JsonNode.Parse((await AdminAsync($"get configmap {name} -n {team.Namespace} -o json")).Output);
        team.Checkpoints.Add($"{written?["metadata"]?["resourceVersion"]}");
    }

    async Task DeleteNamespaceAsync(string name)
    {
        await AdminAsync($"delete namespace/{name}");
        await cluster.HoldsAsync(
            async () => (await cluster.TryOrchAsync("get", $"namespace/{name}")).Error.Contains("not found"),
            $"namespace {name} to be gone"
        );
    }

    Task<ShellResult> AdminAsync(string line) => cluster.OrchAsync(line.Split(' '));

    async Task<ShellResult> MemberAsync(Team team, string line) =>
        (await terminals.TryAsync(team.Member, line, team.Folder)).Succeeded();
}
