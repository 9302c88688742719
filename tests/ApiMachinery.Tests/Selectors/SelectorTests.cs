using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Selectors;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiMachinery.Tests.ServerSideApply.ComparedObject;

namespace Orchestrator.ApiMachinery.Tests.Selectors;

[Collection(nameof(ReferenceServer))]
public sealed class SelectorTests(ReferenceServer server)
{
    const string Pod = "'containers':[{'name':'a','image':'a'}]";

    static readonly string[] LabelTokens =
        "a|a|b|n|x.io/c|1|5|in|notin| in | notin | |=|=|==|!=|!|(|(|)|)|,|,|>|<|-|/|é|\t".Split('|');

    static readonly string[] FieldTokens =
        @"metadata.name|metadata.name=|spec.nodeName=|spec.hostNetwork!=|a|b|true|false|=|==|!=|!|,|,|\|\,|\=|\\| ".Split(
            '|'
        );

    [CondaFact(ReferenceApiServer.Program)]
    public async Task Label_selectors_select_what_Kubernetes_selects()
    {
        var maps = await CreateAsync(
            "ConfigMap",
            "{}",
            "{'metadata':{'labels':{'a':'','n':'1'}}}",
            "{'metadata':{'labels':{'a':'a','b':'in','n':'10'}}}",
            "{'metadata':{'labels':{'a':'b','in':'5','x.io/c':'1','n':'a'}}}"
        );
        string[] scripted =
        [
            .. "| |a|!a|! a|a=|a!=|a==b|a===b|a = b , n|a,|,a|!a=b|a=b c|n>1|n<10|n>|n>a|n>-1|n>=1|n>99999999999999999999".Split(
                '|'
            ),
            .. "a in ()|a in (,)|a in (a,)|a in(a,,b)|a in (a b)|a in (a|a in a|a notin (a,b)|in in (5)|b=in|a=(b)|a=)".Split(
                '|'
            ),
            .. "x.io/c=1|X.io/c|/c|x.io/|a/b/c|a=-b|a=b/c".Split('|'),
            .. from length in new[] { 63, 64 } from start in new[] { "", "a=" } select start + new string('a', length),
            .. from length in new[] { 253, 254 } select new string('a', length) + "/a",
        ];
        foreach (var text in scripted.Concat(RandomTexts(LabelTokens, Cases.Or(100, 2000))))
            await CompareAsync(maps, "labelSelector", text, () => LabelMatcher(LabelQuery.Parse(text)));

        static Func<JsonNode, bool> LabelMatcher(LabelQuery query) =>
            item =>
                query.Matches(
                    (item["metadata"]!["labels"]?.AsObject() ?? []).ToDictionary(
                        each => each.Key,
                        each => (string)each.Value!
                    )
                );
    }

    [CondaFact(ReferenceApiServer.Program)]
    public async Task Field_selectors_select_what_Kubernetes_selects()
    {
        var pods = await CreateAsync(
            "Pod",
            $"{{'spec':{{{Pod}}}}}",
            $"{{'spec':{{{Pod},'nodeName':'a','hostNetwork':true}}}}"
        );
        string[] scripted =
        [
            .. "|,|=|!=|=a|spec.nodeName|spec.nodeName=|spec.nodeName==a|spec.nodeName!=a|spec.nodeName===a|spec.host=a".Split(
                '|'
            ),
            .. @"spec.hostNetwork=false|spec.hostNetwork=|spec.image=a|metadata.name!=a\,b|metadata.name=a\b|metadata.name=a\".Split(
                '|'
            ),
            "status.phase!=Failed,status.phase=Pending,metadata.namespace!=default",
        ];
        await CompareFieldsAsync(pods, [.. scripted, .. RandomTexts(FieldTokens, Cases.Or(60, 1000))]);

        var job = await CreateAsync("Job", $"{{'spec':{{'template':{{'spec':{{{Pod},'restartPolicy':'Never'}}}}}}}}");
        await CompareFieldsAsync(job, "status.successful=0", "status.successful=", "status.succeeded=0");
        var secret = await CreateAsync("Secret", "{'type':'a,b=c\\\\'}");
        await CompareFieldsAsync(secret, @"type=a\,b\=c\\", @"type!=a\,b\=c\\,type=");
        var events = await CreateAsync(
            "Event",
            "{'involvedObject':{'namespace':'selectors'},'reportingComponent':'a'}"
        );
        await CompareFieldsAsync(events, "source=a", "source=", "involvedObject.namespace=selectors");
    }

    [Theory]
    [InlineData("involvedObject.name=web,involvedObject.kind=Pod", true)]
    [InlineData("involvedObject.name=db", false)]
    [InlineData("involvedObject.uid=,reason!=Pulled", true)]
    [InlineData("source=kubelet", true)]
    public void An_event_is_selected_without_being_converted(string text, bool isSelected)
    {
        var stored = Model.ModelJson.DecodeResource(
            """{"apiVersion":"v1","kind":"Event","involvedObject":{"kind":"Pod","name":"web"},"reportingComponent":"kubelet"}"""u8
        );
        var selector = FieldSelector.Parse(text, Kind("Event"));
        Assert.Equal(isSelected, selector.Matches(stored, _ => throw new InvalidOperationException("converted")));
    }

    [Fact]
    public void Only_an_equality_requires_a_value()
    {
        var selector = FieldSelector.Parse("spec.nodeName!=a,metadata.name==b,status.phase=", Kind("Pod"));
        Assert.Equal(
            [null, "b", "", null],
            new[] { "spec.nodeName", "metadata.name", "status.phase", "spec.host" }.Select(selector.RequiredValue)
        );
        Assert.False(selector.IsEmpty);
        Assert.True(FieldSelector.Parse(",", Kind("Pod")).IsEmpty);
        Assert.True(LabelQuery.Parse(" ").IsEmpty);
        Assert.False(LabelQuery.Parse("a").IsEmpty);
    }

    [Fact]
    public void Any_text_is_parsed_or_is_a_bad_request()
    {
        var pods = Kind("Pod");
        foreach (var text in RandomTexts([.. LabelTokens, .. FieldTokens, "\0", "\ud800"], Cases.Or(2000, 200_000)))
        {
            Exception?[] errors =
            [
                Record.Exception(() => LabelQuery.Parse(text)),
                Record.Exception(() => FieldSelector.Parse(text, pods)),
            ];
            Assert.True(errors.All(error => error is null or ApiException { Code: 400 }), text);
        }
    }

    static IEnumerable<string> RandomTexts(string[] tokens, int count)
    {
        var random = new Random(Cases.Seed);
        return Enumerable.Range(0, count).Select(_ => string.Concat(random.GetItems(tokens, random.Next(1, 7))));
    }

    async Task<Listing> CreateAsync(string kind, params string[] objects)
    {
        var (http, resource) = (await server.HttpAsync(), Kind(kind));
        var (code, _) = await SendAsync(
            http,
            HttpMethod.Post,
            "/api/v1/namespaces",
            Json("{'metadata':{'name':'selectors'}}")
        );
        Assert.True(code is 201 or 409);
        var url =
            $"/{(resource.Group is "" ? "api" : "apis")}/{resource.ApiVersion}/namespaces/selectors/{resource.Plural}";
        var items = new List<JsonNode>();
        foreach (var (index, json) in objects.Select(Json).Index())
        {
            (json!["metadata"] ??= new JsonObject())["name"] = $"{(char)('a' + index)}";
            (code, var created) = await SendAsync(http, HttpMethod.Post, url, json);
            Assert.True(code == 201, created.ToJsonString());
            items.Add(created);
        }
        return new(kind, url, items);
    }

    async Task CompareFieldsAsync(Listing listing, params string[] texts)
    {
        foreach (var text in texts)
            await CompareAsync(listing, "fieldSelector", text, () =>
                Matcher(FieldSelector.Parse(text, Kind(listing.Kind)))
            );

        static Func<JsonNode, bool> Matcher(FieldSelector selector) =>
            item =>
                selector.Matches(path =>
                    path.Split('.').Aggregate((JsonNode?)item, (node, name) => node?[name])?.ToString() ?? ""
                );
    }

    async Task CompareAsync(Listing listing, string parameter, string text, Func<Func<JsonNode, bool>> parse)
    {
        var (code, body) = await SendAsync(
            await server.HttpAsync(),
            HttpMethod.Get,
            $"{listing.Url}?{parameter}={Uri.EscapeDataString(text)}"
        );
        var expected = code == 200 ? Names(body["items"]!.AsArray()) : $"{code} {body["reason"]}";
        var actual = Record.Exception(parse) is ApiException error
            ? $"{error.Code} {error.Reason}"
            : Names(listing.Items.Where(parse()));
        Assert.True(expected == actual, $"{parameter}={text}: expected [{expected}], but ours [{actual}]");

        static string Names(IEnumerable<JsonNode?> items) =>
            string.Join(',', items.Select(item => item!["metadata"]!["name"]));
    }

    sealed record Listing(string Kind, string Url, List<JsonNode> Items);
}
