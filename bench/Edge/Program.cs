using Orchestrator.Bench;

if (args is [BareYarp.Command, var files, var backend])
{
    await BareYarp.RunAsync(files, backend);
    return;
}

if (args is not [var bin, var output, var rounds, var parts and ("all" or "tls")]) throw new ArgumentException("usage: edge BIN-DIRECTORY OUTPUT ROUNDS all|tls");
var directory = Directory.CreateTempSubdirectory("bench-edge-").FullName;
try
{
    await using var site = await Site.StartAsync(bin, directory);
    Result.Write(await EdgeBench.RunAsync(site, int.Parse(rounds, System.Globalization.CultureInfo.InvariantCulture), parts == "tls"), output);
}
finally
{
    Directory.Delete(directory, recursive: true);
}
