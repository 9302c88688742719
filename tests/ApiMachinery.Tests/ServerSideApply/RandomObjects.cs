using System.Text.Json.Nodes;
using static Orchestrator.ApiMachinery.Tests.ServerSideApply.ComparedObject;

namespace Orchestrator.ApiMachinery.Tests.ServerSideApply;

/// <summary>Mostly valid objects, with so few names and values that writers often touch the same fields.</summary>
sealed class RandomObjects(Random random)
{
    /// <summary>Without apiVersion, kind and name.</summary>
    public JsonObject Next(string kind) =>
        Json(
                kind switch
                {
                    "ConfigMap" => Object(Metadata(), Maybe($"'data':{Map()}"), Maybe("'binaryData':{'bin':'AAEC'}")),
                    "Service" => Object(Metadata(), ServiceSpec(), Status()),
                    "Pod" => Object(Metadata(), PodSpec(), Status(Maybe($"'message':'{Word()}'"))),
                    "Deployment" => Object(Metadata(), DeploymentSpec(), Status(Maybe($"'replicas':{random.Next(3)}"))),
                    _ => Object(Metadata(), $"'spec':{Untyped(3)}", Maybe($"'status':{{'s':{Untyped(1)}}}")),
                }
            )!
            .AsObject();

    string Metadata() =>
        "'metadata':"
        + Object(
            Maybe($"'labels':{Map()}"),
            Maybe($"'annotations':{Map()}"),
            Maybe($"'finalizers':{List(name => $"'example.com/{name}'")}"),
            Maybe(
                $"'ownerReferences':{List(uid => $"{{'apiVersion':'v1','kind':'Node','name':'{Word()}','uid':'{uid}'}}")}",
                20
            )
        );

    string DeploymentSpec() =>
        "'spec':"
        + Object(
            Maybe($"'replicas':{random.Next(3)}"),
            Maybe($"'paused':{Pick("true", "false")}", 20),
            "'selector':{'matchLabels':{'app':'web'}}",
            Maybe(
                $"'strategy':{Pick("{}", "{'type':'RollingUpdate'}", "{'rollingUpdate':{'maxSurge':2}}", "{'rollingUpdate':{'maxSurge':'9%'}}")}"
            ),
            "'template':"
                + Object(
                    $"'metadata':{Object("'labels':{'app':'web'}", Maybe($"'annotations':{Map()}"), Maybe("'creationTimestamp':null", 10))}",
                    "'spec':"
                        + Object(
                            $"'containers':{List(Container, least: 1)}",
                            Maybe($"'nodeSelector':{Map()}", 30),
                            Maybe($"'securityContext':{Object(Maybe($"'runAsUser':{random.Next(2)}"))}", 30),
                            Maybe(
                                $"'volumes':{List(name => $"{{'name':'{name}','emptyDir':{Pick("{}", "{'medium':'Memory'}")}}}")}",
                                30
                            )
                        )
                )
        );

    string Container(string name) =>
        Object(
            $"'name':'{name}','image':'{Word()}:1'",
            Maybe($"'args':{List(arg => $"'{arg}'")}", 30),
            Maybe(
                $"'env':{List(key => Object($"'name':'{(random.Next(12) == 0 ? "a" : key)}'", Maybe($"'value':'{Word()}'", 80)))}"
            ),
            Maybe(
                $"'ports':{List(key => Object($"'containerPort':{Port(key)}", Maybe($"'protocol':'{Pick("TCP", "UDP")}'", 30)))}",
                30
            ),
            Maybe($"'resources':{Object(Maybe($"'limits':{{'cpu':{Pick("1", "'1'", "'1000m'", "'2'")}}}"))}", 30)
        );

    string PodSpec() =>
        $"'spec':{{'containers':[{{'name':'a','image':'{Word()}:1'}},{{'name':'b','image':'{Word()}:1'}}],"
        + "'priority':0,'preemptionPolicy':'PreemptLowerPriority','tolerations':[{'operator':'Exists'}]}";

    string ServiceSpec() =>
        "'spec':"
        + Object(
            $"'ports':{List(key => Object($"'name':'{key}','port':{Port(key)}", Maybe($"'targetPort':{Pick("81", "'http'")}"), Maybe("'protocol':'TCP'")), least: 1)}",
            Maybe($"'selector':{Map()}"),
            Maybe("'sessionAffinity':'None'", 20),
            Maybe($"'externalIPs':['192.0.2.{random.Next(1, 3)}']", 20)
        );

    string Status(string? field = null) =>
        "'status':"
        + Object(
            field,
            Maybe(
                $"'conditions':{List(type => $"{{'type':'{type}','status':'{Pick("True", "False")}','reason':'R','message':'m','lastTransitionTime':'2020-01-01T00:00:00Z'}}")}"
            )
        );

    string Untyped(int levels) =>
        levels > 0 && random.Next(4) < levels + 1
            ? Object([.. Names(0).Select(name => $"'{name}':{Untyped(levels - 1)}")])
            : Pick("1", "1.5", "'x'", "true", "[]", "[1,2]", "[{'a':1}]");

    string Map() => Object([.. Names(0).Select(name => $"'{name}':'{Word()}'")]);

    string List(Func<string, string> item, int least = 0) => $"[{string.Join(',', Names(least).Select(item))}]";

    string[] Names(int least)
    {
        string[] names = ["a", "b", "c", "d"];
        random.Shuffle(names);
        return names[..random.Next(least, names.Length)];
    }

    string Word() => Pick("x", "x", "y");

    string Pick(params string[] choices) => choices[random.Next(choices.Length)];

    string? Maybe(string field, int percent = 50) => random.Next(100) < percent ? field : null;

    static int Port(string name) => 98 + name[0] - 'a';

    static string Object(params string?[] fields) => $"{{{string.Join(',', fields.OfType<string>())}}}";
}
