using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Record = Orchestrator.Model.Meta.Record;

namespace Orchestrator.Compatibility.Formats;

/// <summary>A private copy of one of a release's archives, with the state in its store.</summary>
sealed class RecordedFeatures(Release release, ReleaseFiles files, ClusterState state) : IDisposable
{
    /// <summary>Where it was recorded. Some formats contain or hash a path.</summary>
    public const string WorkDirectory = "/var/lib/orch-fixtures";

    public Release Release => release;

    public ReleaseFiles Files => files;

    public ClusterState State => state;

    public static async Task<RecordedFeatures> OpenAsync(
        string name,
        string store = "data/store",
        string archive = "features.tar.gz"
    )
    {
        Release release = new(name);
        var files = release.Extract(archive);
        try
        {
            return new(release, files, (await files.OpenStoreAsync(store)).State);
        }
        catch
        {
            files.Dispose();
            throw;
        }
    }

    public string Text(string file) => File.ReadAllText(files[file]);

    public string RecordData(string name) => Assert.IsType<Record>(state.Find(new(Record.KindName, "", name))).Data;

    public T Find<T>(string namePrefix)
        where T : Resource =>
        Assert.Single(state.All<T>(typeof(T).Name), each => each.Name.StartsWith(namePrefix, StringComparison.Ordinal));

    /// <summary>Compares the JSON that the release wrote with what was read from it and encoded again.</summary>
    public void AssertWhole(string released, string current) =>
        release.AssertNoProblems(
            "stored JSON reads differently.",
            JsonLoss.Between(JsonNode.Parse(released), JsonNode.Parse(current), "$")
        );

    public void AssertRecord<T>(string name, T parsed) =>
        AssertWhole(RecordData(name), JsonSerializer.Serialize(parsed));

    /// <summary>Also fails if the release stored no such record.</summary>
    public void AssertRecords<T>(string prefix, IEnumerable<T> parsed)
    {
        var stored = state.Records(prefix).Select(each => each.Data).ToList();
        Assert.NotEmpty(stored);
        AssertWhole($"[{string.Join(',', stored)}]", JsonSerializer.Serialize(parsed));
    }

    /// <summary>Creates the symbolic links that a file lists, and returns their paths.</summary>
    public List<string> CreateLinks(string list, string directory)
    {
        List<string> links = [];
        foreach (var words in File.ReadLines(files[list]).Select(line => line.Split(' ')))
        {
            var link = Path.Combine(files[directory], words[0]);
            Directory.CreateDirectory(Path.GetDirectoryName(link)!);
            // A relative target stays within the directory; an absolute one is moved into it.
            File.CreateSymbolicLink(link, Path.IsPathRooted(words[1]) ? files[directory] + words[1] : words[1]);
            links.Add(link);
        }

        Assert.NotEmpty(links);
        return links;
    }

    public void Dispose() => files.Dispose();
}
