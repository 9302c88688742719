using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cli.Tests;

/// <summary>JSONPath and custom columns beside the real kubectl.</summary>
public sealed class OutputTemplateTests : IDisposable
{
    const string Document = """
        {"apiVersion":"v1","kind":"Pod",
         "metadata":{"name":"web","labels":{"app.kubernetes.io/name":"a<b>&ü"},"annotations":{"z":"1","a":"x \"y\""}},
         "spec":{"hostNetwork":true,"volumes":[],"containers":[
           {"name":"a","image":"a:1","tty":true,"args":["x","y","z","w"],"ports":[{"containerPort":80},{"containerPort":443}]},
           {"name":"b c","image":"b:1","ports":[{"containerPort":9000}]},
           {"name":"d","image":"d:1","tty":false}]}}
        """;

    static readonly string[] Templates =
    [
        "plain } text",
        "{.metadata.name} {$.kind} { @.apiVersion } {.nothing.at.all}",
        @"{.metadata.labels.app\.kubernetes\.io/name} {.metadata.labels['app\.kubernetes\.io/name']} {.metadata.labels['app.kubernetes.io/name']}",
        "{.metadata} {.spec.hostNetwork} {.spec.volumes} {.spec.containers[0].ports}",
        "{.spec.containers[*].name} {.spec.containers[-1].name} {.spec.containers[-2].name} {.spec.volumes[*]}",
        "{.spec.containers[0].args[1:3]}|{.spec.containers[0].args[::2]}|{.spec.containers[0].args[-2:]}|{.spec.containers[0].args[:-1]}|{.spec.containers[0].args[2:2]}",
        "{.spec.containers[0,2].name} {.spec.containers[*]['name', 'image']} {['kind']}",
        "{.metadata.labels.*} {.spec.containers.*.image} {.spec.containers[*].ports[*].containerPort}",
        "{..containerPort} {.spec..image} {..ports[0].containerPort}",
        "{.spec.containers[?(@.name==\"b c\")].image} {.spec.containers[?(@.name != 'a')].image} {.spec.containers[?(@.tty)].name} {.spec.containers[?(@.tty==true)].name}",
        "{..ports[?(@.containerPort>80)].containerPort} {..ports[?(@.containerPort <= 443)].containerPort} {.spec.containers[?(@.ports[0].containerPort==9000)].name}",
        "{range .spec.containers[*]}{.name}{\"\\t\"}{range .ports[*]}[{.containerPort}]{end}{'\\n'}{end}done",
        "{range .spec.volumes[*]}never{end}{range .nothing[*]}never{end}after",
        "{range .spec.containers[0].args[*]}{@},{end}",
        "{\"a}b\"}{\"\\\"\"}{'\\u00e9'}{1}{true}",
        "{.} {}",
    ];

    readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    /// <summary>All in one template, because starting kubectl is what takes time.</summary>
    [CondaFact(Kubectl.Program)]
    public async Task JsonPath_prints_what_kubectl_prints()
    {
        const string Separator = "\n#\n";
        var theirs = await KubectlAsync($"jsonpath={string.Join(Separator, Templates)}");
        Assert.True(theirs.ExitCode == 0, theirs.Error);
        Assert.Equal(theirs.Output.Split(Separator), Templates.Select(template => Ours($"jsonpath={template}")));
    }

    [CondaFact(Kubectl.Program)]
    public async Task Custom_columns_print_what_kubectl_prints()
    {
        const string Columns =
            @"custom-columns=N:metadata.name,T:.spec.containers[0].name,IMAGES:{.spec.containers[*].image},NONE:.x,APP:.metadata.labels.app\.kubernetes\.io/name,MAP:.metadata.annotations,LIST:.spec.containers[0].args,F:.spec.containers[?(@.tty==true)].name";
        Assert.Equal((await KubectlAsync(Columns)).Output, Ours(Columns));
    }

    [CondaTheory(Kubectl.Program)]
    [InlineData("jsonpath=")]
    [InlineData("jsonpath={.kind")]
    [InlineData("jsonpath={kind}")]
    [InlineData("jsonpath={end}")]
    [InlineData("jsonpath={.spec.containers[3]}")]
    [InlineData("jsonpath={.spec.containers[::0]}")]
    [InlineData("jsonpath={.spec[0]}")]
    [InlineData("jsonpath={.spec.containers[?(@.name==1)]}")]
    [InlineData("jsonpath={.spec.containers[?(@.name=\"a\")]}")]
    [InlineData("custom-columns=NAME")]
    public async Task What_kubectl_rejects_is_rejected(string output)
    {
        Assert.NotEqual(0, (await KubectlAsync(output)).ExitCode);
        Assert.True(Xunit.Record.Exception(() => Ours(output)) is CliException or ApiException);
    }

    [Fact]
    public void Templates_are_read_from_files()
    {
        File.WriteAllText(_file, "{.kind}\n");
        Assert.Equal("Pod\n", Ours($"jsonpath-file={_file}"));
        File.WriteAllText(_file, "NAME   KIND\nmetadata.name .kind\n");
        Assert.Equal("NAME   KIND\nweb    Pod\n", Ours($"custom-columns-file={_file}"));
    }

    [Fact]
    public void A_damaged_template_gives_an_error_message_and_no_crash()
    {
        const string Characters = "{}[]()'\"\\.,:*?@=!<-19 x";
        var random = new Random(Cases.Seed);
        for (var i = 0; i < Cases.Or(2_000, 100_000); i++)
        {
            var text = Templates[random.Next(Templates.Length)].ToCharArray();
            for (var changes = random.Next(1, 4); changes > 0; changes--)
                text[random.Next(text.Length)] = Characters[random.Next(Characters.Length)];
            var failure = Record.Exception(() => Ours($"jsonpath={new string(text)}"));
            Assert.True(failure is null or CliException or ApiException, $"{new string(text)}: {failure}");
        }
    }

    static string Ours(string output) =>
        OutputTemplate.Read(output)!.Print([JsonNode.Parse(Document)], single: true, heads: true);

    static Task<ShellResult> KubectlAsync(string output) =>
        Kubectl.RunAsync(["get", "pod", "web", "-o", output], Document);
}
