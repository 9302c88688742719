using System.Globalization;
using Orchestrator.Bench;
using Orchestrator.Testing.Clusters;

if (args is not [var file, var text] || !int.TryParse(text, CultureInfo.InvariantCulture, out var rounds) || rounds < 1)
{
    Console.Error.WriteLine("usage: FILE ROUNDS");
    return 2;
}

var directory = Directory.CreateTempSubdirectory("orch-bench-images-").FullName;
try
{
    Environment.SetEnvironmentVariable("XDG_CACHE_HOME", Path.Combine(directory, "cache"));
    await using var cluster = await TestCluster.StartAsync(hosts: 1);
    var config = Path.Combine(directory, "registry.yml");
    await File.WriteAllTextAsync(
        config,
        $$"""{version: 0.1, storage: {filesystem: {rootdirectory: {{directory}}/registry} }, http: {addr: "{{ImageBench.Registry}}"} }"""
    );
    await using var registry = RunningProgram.StartLogged(
        Path.Combine(directory, "registry.log"),
        cluster.Hosts[0].Namespace.Enter("docker-registry", "serve", config)
    );
    Result.Write(await new ImageBench(cluster, directory, rounds).RunAsync(), file);
    return 0;
}
finally
{
    Directory.Delete(directory, recursive: true);
}
