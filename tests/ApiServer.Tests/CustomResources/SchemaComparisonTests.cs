using System.Text.Json.Nodes;
using Orchestrator.ApiServer.Tests.Differential;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.CustomResources.TestCrds;

namespace Orchestrator.ApiServer.Tests.CustomResources;

/// <summary>Which schemas are accepted, and what they accept, prune and default, here and in kube-apiserver.</summary>
[Collection(ReferenceServerUsers.Collection)]
public sealed class SchemaComparisonTests(ReferenceServer reference)
{
    // Each line has a schema and then values for it. "x-" is short for "x-kubernetes-".
    const string Keywords = """
        {type: integer, minimum: 1, maximum: 9, exclusiveMaximum: true, multipleOf: 2} => 0, 2, 2.0, 3, 9, 10, "2", null, true, [], {}
        {type: integer} => 1.5, 9223372036854775807, 1e3
        {type: integer, format: int32} => 2147483648
        {type: number, minimum: 0, exclusiveMinimum: true, multipleOf: 0.1} => 0.3, 0.35, -0.5
        {type: string, minLength: 2, maxLength: 3, pattern: '^[a-zä]+$'} => a, äää, abcd, A1, "ab\n", 1
        {type: string, enum: [a, b], nullable: true} => a, c, null
        {type: boolean, nullable: true} => false, null, "true"
        {x-int-or-string: true, anyOf: [{type: integer}, {type: string}], pattern: '%$'} => 1, "5%", "5"
        {x-int-or-string: true} => true, {}, 1.5
        {type: array, minItems: 1, maxItems: 2, items: {type: string}} => [], [a], [a, b, c], [1], [null]
        {type: array, items: {type: integer, default: 7}} => [null, 1]
        {type: array, x-list-type: set, items: {type: string}} => [a, b], [a, b, a, a]
        {type: array, x-list-type: map, x-list-map-keys: [k, p], items: {type: object, required: [k], properties: {k: {type: string}, p: {type: integer, default: 1}}}} => [{k: a}, {k: a, p: 2}], [{k: a}, {k: a, p: 1}], [{}], [a]
        {type: object, minProperties: 1, maxProperties: 2, additionalProperties: {type: integer}} => {}, {a: 1}, {a: b}, {a: 1, b: 2, c: 3}, {a: 1, b: null}
        {type: object, additionalProperties: true} => {a: 1, b: {c: 2}}
        {type: object, additionalProperties: false} => {}, {a: 1}
        {type: object} => {a: 1}, a
        {type: object, required: [a], properties: {a: {type: string}, b: {type: object, default: {}, properties: {c: {type: string, default: d}}}}} => {}, {a: ""}, {a: null}, {a: a, b: null, z: 1}
        {type: object, x-preserve-unknown-fields: true, properties: {a: {type: object, properties: {b: {type: string}}}}} => {a: {b: c, d: e}, f: {g: null, h: [1, {}]}, $restored: {i: 1}}
        {x-preserve-unknown-fields: true} => 1, [{a: b}], {a: {}}
        {type: object, x-embedded-resource: true, x-preserve-unknown-fields: true} => {}, {apiVersion: v1, kind: Pod, metadata: {name: a, z: 1}, spec: {}}, {apiVersion: a/b/c, kind: "a b"}, {apiVersion: v1, kind: A, metadata: {labels: {"a b": c}}}, {apiVersion: 1, kind: A}, {apiVersion: v1, kind: A, metadata: {name: 1}}
        {type: string, format: date-time} => "2024-02-29T10:00:00.5+01:00", "2023-02-29T10:00:00Z", "2024-01-01"
        {type: string, format: date} => "2024-01-31", "2024-1-31"
        {type: string, format: duration} => 1h30m, "3 days", "0", "5", soon
        {type: string, format: byte} => YQ==, YQ, ""
        {type: string, format: uri} => "https://example.com/a?b", /a, a
        {type: string, format: email} => a@example.com, "A <a@example.com>", a
        {type: string, format: hostname} => a.example.com, localhost, a_b, -a.com
        {type: string, format: ipv4} => 192.0.2.1, 192.0.2, 192.0.2.256, 192.0.02.1, "::1"
        {type: string, format: ipv6} => "2001:db8::1", 192.0.2.1, "fe80::1%1"
        {type: string, format: cidr} => 192.0.2.1/24, "2001:db8::/64", 192.0.2.0/33, 192.0.2.0
        {type: string, format: mac} => "00:00:5e:00:53:01", 0000.5e00.5301, "00:00:5e"
        {type: string, format: uuid4} => 123e4567e89b42d3a456426614174000, 123e4567e89b12d3a456426614174000
        {type: string, format: isbn} => 0-306-40615-2, 978-0-306-40615-7, 0-306-40615-3
        {type: string, format: creditcard} => 4111 1111 1111 1111, 4111 1111 1111 1112
        {type: string, format: rgbcolor} => "rgb(0, 128,255)", "rgb(0,0,256)"
        {type: string, format: hexcolor} => "#fa0", "#fa00"
        {type: string, format: k8s-short-name} => a-1, a.b
        {type: string, format: k8s-long-name} => a.b, A
        {type: object, properties: {a: {type: integer}, b: {type: integer}}, x-validations: [{rule: "self.a <= self.b", fieldPath: .a, reason: FieldValueForbidden}]} => {a: 1, b: 2}, {a: 3, b: 2}, {a: 1}, {a: a, b: 1}
        {type: object, additionalProperties: {type: string, maxLength: 9, x-validations: [{rule: "self.startsWith('a')", reason: FieldValueRequired}]}, maxProperties: 3} => {k: a}, {k: b}
        {type: array, maxItems: 5, items: {type: number, x-validations: [{rule: "self > 0.5"}]}, x-validations: [{rule: "self.isSorted()"}]} => [1, 2], [2, 0]
        {type: string, format: duration, x-validations: [{rule: "self < duration('1h')"}]} => 5m, 2h
        {x-int-or-string: true, x-validations: [{rule: "type(self) == int ? self < 5 : self == 'all'"}]} => 1, 5, all, none
        {type: integer, x-validations: [{rule: "self > oldSelf.orValue(3)", optionalOldSelf: true}, {rule: "self == oldSelf"}]} => 3, 4
        """;

    // Upstream reports these without a field, so only the verdict is compared.
    const string Alternatives = """
        {type: integer, anyOf: [{minimum: 5}, {maximum: 1}], not: {enum: [7]}, allOf: [{maximum: 8}]} => 1, 3, 5, 7, 9
        {type: object, properties: {a: {type: string}, b: {type: string}}, oneOf: [{required: [a]}, {required: [b]}]} => {}, {a: a}, {a: a, b: b}
        """;

    const string FieldSchemas = """
        {}
        {type: text}
        {type: "null"}
        {type: array}
        {type: array, items: [{type: string}]}
        {type: array, items: {type: string}, uniqueItems: true}
        {type: object, $ref: a}
        {type: object, $schema: a}
        {type: object, patternProperties: {a: {type: string}}}
        {type: object, properties: {a: {type: string}}, additionalProperties: false}
        {type: object, properties: {a: {type: string}}, additionalProperties: true}
        {type: object, x-preserve-unknown-fields: false}
        {type: object, x-embedded-resource: true}
        {type: string, x-embedded-resource: true, x-preserve-unknown-fields: true}
        {type: object, x-embedded-resource: true, properties: {kind: {type: integer}}}
        {type: object, x-embedded-resource: true, properties: {metadata: {type: object, default: {labels: {a: b}}}}}
        {x-int-or-string: true, x-preserve-unknown-fields: true}
        {x-int-or-string: true, allOf: [{anyOf: [{type: integer}, {type: string}]}, {pattern: a}]}
        {x-int-or-string: true, oneOf: [{type: integer}, {type: string}]}
        {type: string, pattern: "("}
        {type: string, pattern: "(?=a)"}
        {type: string, anyOf: [{description: a}]}
        {type: string, not: {default: a}}
        {type: string, allOf: [{x-validations: [{rule: "true"}]}]}
        {type: object, anyOf: [{properties: {a: {minimum: 1}}}]}
        {type: string, default: 1}
        {type: string, default: a, x-validations: [{rule: "self == 'b'"}]}
        {type: object, default: {a: 1}}
        {type: object, default: {}, required: [a], properties: {a: {type: string, default: a}}}
        {type: string, x-list-type: set}
        {type: object, x-map-type: loose}
        {type: array, x-list-type: set, items: {type: object}}
        {type: array, x-list-type: set, items: {type: object, x-map-type: atomic}}
        {type: array, x-list-type: set, items: {type: string, nullable: true}}
        {type: array, x-list-type: map, items: {type: object}}
        {type: array, x-list-type: map, x-list-map-keys: [a], items: {type: object, properties: {a: {type: string}}}}
        {type: array, x-list-type: map, x-list-map-keys: [a], items: {type: object, required: [a], properties: {a: {type: object}}}}
        {type: array, x-list-map-keys: [a], items: {type: object}}
        {type: string, x-validations: [{rule: ""}]}
        {type: string, x-validations: [{rule: "self +"}]}
        {type: string, x-validations: [{rule: "self"}]}
        {type: string, x-validations: [{rule: "self > 1"}]}
        {type: object, x-validations: [{rule: "has(self.a)"}]}
        {type: string, x-validations: [{rule: "true ||\nfalse"}]}
        {type: string, x-validations: [{rule: "true ||\nfalse", messageExpression: "'a'"}]}
        {type: string, x-validations: [{rule: "true", message: "a\nb"}]}
        {type: string, x-validations: [{rule: "true", messageExpression: "1"}]}
        {type: string, x-validations: [{rule: "true", reason: Other}]}
        {type: object, x-validations: [{rule: "true", fieldPath: .a}]}
        {type: object, additionalProperties: {type: string}, x-validations: [{rule: "true", fieldPath: "['a.b']"}]}
        {type: string, x-validations: [{rule: "true", optionalOldSelf: true}]}
        {type: array, maxItems: 1, items: {type: integer, x-validations: [{rule: "self == oldSelf"}]}}
        """;

    const string RootSchemas = """
        {type: string}
        {x-preserve-unknown-fields: true}
        {type: object, nullable: true}
        {type: object, additionalProperties: {type: string}}
        {type: object, properties: {metadata: {type: object, properties: {name: {type: string, maxLength: 5}}}}}
        {type: object, properties: {metadata: {type: object, properties: {labels: {type: object}}}}}
        {type: object, properties: {metadata: {type: object, description: a}}}
        {type: object, properties: {kind: {type: string, default: A}}}
        {type: object, anyOf: [{properties: {a: {minimum: 1}}}]}
        {type: object, x-validations: [{rule: "self.metadata.name != self.kind"}]}
        {type: object, x-validations: [{rule: "has(self.metadata.labels)"}]}
        """;

    const string VersionFields = """
        deprecationWarning: old
        subresources: {scale: {specReplicasPath: .spec.a}}
        subresources: {scale: {specReplicasPath: .status.a, statusReplicasPath: .status.a}}
        additionalPrinterColumns: [{name: A, type: text, jsonPath: .a}]
        additionalPrinterColumns: [{name: A, type: string, jsonPath: a}]
        additionalPrinterColumns: [{name: A, type: string, format: name, jsonPath: .a}]
        selectableFields: [{jsonPath: .spec}]
        selectableFields: [{jsonPath: .spec}, {jsonPath: .spec}]
        selectableFields: [{jsonPath: .other}]
        """;

    const string Patches = """
        {metadata: {name: other.example.com}}
        {metadata: {name: widgets.example}, spec: {group: example}}
        {metadata: {name: widgets.a.k8s.io}, spec: {group: a.k8s.io}}
        {metadata: {name: widgets.a.k8s.io, annotations: {api-approved.kubernetes.io: sure}}, spec: {group: a.k8s.io}}
        {metadata: {name: widgets.a.k8s.io, annotations: {api-approved.kubernetes.io: unapproved}}, spec: {group: a.k8s.io}}
        {spec: null}
        {spec: {scope: Global}}
        {spec: {names: {kind: A.b}}}
        {spec: {names: {listKind: Widget}}}
        {spec: {names: {shortNames: [W]}}}
        {spec: {versions: []}}
        {spec: {versions: [{name: v1, served: true, storage: true}]}}
        {spec: {preserveUnknownFields: true}}
        {spec: {conversion: {strategy: Other}}}
        {spec: {conversion: {strategy: Webhook}}}
        {spec: {conversion: {strategy: None, webhook: {conversionReviewVersions: [v1]}}}}
        {spec: {conversion: {strategy: Webhook, webhook: {conversionReviewVersions: [v9], clientConfig: {service: {namespace: a, name: b}}}}}}
        {spec: {conversion: {strategy: Webhook, webhook: {conversionReviewVersions: [v1], clientConfig: {service: {namespace: a, name: b}}}}}}
        """;

    [CondaTheory(ReferenceApiServer.Program)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Values_are_validated_pruned_and_defaulted_alike(bool withCauses)
    {
        await using var both = await Comparison.StartAsync(reference);
        var group = $"{both.Namespace}.example.com";
        var cases = Lines(withCauses ? Keywords : Alternatives).Select(line => line.Split(" => ")).Index().ToList();
        var fields = string.Join(", ", cases.Select(each => $"f{each.Index}: {each.Item[0]}"));
        await both.DefineAsync(Crd(group, Version("v1", $"{{type: object, properties: {{{fields}}}}}")));
        both.Detail = withCauses ? CrdComparisons.CausesAndWarnings : null;

        foreach (var (i, line) in cases)
        {
            foreach (var value in JsonNode.Parse(ToJson($"[{line[1]}]"))?.AsArray() ?? [])
                await both.SendAsync(
                    "POST",
                    $"/apis/{group}/v1/~/widgets?dryRun=All",
                    Custom($"{group}/v1").Insert(1, $"\"f{i}\":{value?.ToJsonString() ?? "null"},")
                );
        }

        both.AssertSame();
    }

    [CondaFact(ReferenceApiServer.Program)]
    public async Task The_same_definitions_are_accepted()
    {
        await using var both = await Comparison.StartAsync(reference);
        await SendAsync(FieldSchemas, line => Crd("example.com", Version("v1", WithSpec(line))));
        await SendAsync(RootSchemas, line => Crd("example.com", Version("v1", line)));
        await SendAsync(VersionFields, line =>
            Crd("example.com", Version("v1", WithSpec("{type: string}"), more: line))
        );
        await SendAsync(Patches, line => Crd("example.com", Version("v1"), patch: line));
        both.AssertSame();

        // The parameter names the case in a failure.
        async Task SendAsync(string cases, Func<string, string> crd)
        {
            foreach (var line in Lines(cases))
                await both.SendAsync("POST", $"{CrdPath}?dryRun=All&case={line}", crd(line));
        }
    }

    static string[] Lines(string table) => table.Replace("x-", "x-kubernetes-", StringComparison.Ordinal).Split('\n');
}
