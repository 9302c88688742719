using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Conversion;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Defaulting;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Model;

namespace Orchestrator.ApiMachinery.Tests.Decoding;

public sealed class DecodingTests
{
    static readonly Schema Pod = UpstreamSchemas.Find("v1", "Pod")!;

    [Fact]
    public void The_last_duplicate_field_wins()
    {
        var parsed = JsonBody.Parse("""{"a":[{"b":1,"b":2,"b":3}]}"""u8, out var duplicates);

        Assert.Equal("""{"a":[{"b":3}]}""", parsed!.ToJsonString());
        Assert.Equal(["a[0].b"], duplicates);
    }

    [Fact]
    public void Invalid_Unicode_becomes_the_replacement_character()
    {
        Assert.Equal(
            "a\ufffd\n\U0001F600\ufffd/",
            (string?)JsonBody.Parse(""" "a\ud800\n\ud83d\uDE00\udc00\/" """u8, out _)
        );
        Assert.Equal("\ufffd", JsonBody.Parse([.. "{\""u8, 0xff, .. "\":1}"u8], out _)!.AsObject().Single().Key);
    }

    [Theory]
    [InlineData("")]
    [InlineData("{")]
    [InlineData("{} {}")]
    [InlineData("""{"a":1,}""")]
    [InlineData("\"\\u12\"")]
    public void Invalid_JSON_is_a_bad_request(string json) =>
        Assert.Contains("invalid JSON", Rejection(() => Parse(json)), StringComparison.Ordinal);

    [Fact]
    public void Nesting_is_limited_in_bodies_and_in_trees_that_a_patch_built()
    {
        static string Nested(int depth) =>
            string.Concat(Enumerable.Repeat("""{"a":""", depth)) + "1" + new string('}', depth);

        var deepest = Parse(Nested(JsonBody.MaxDepth));
        Assert.True(JsonNode.DeepEquals(deepest["a"], ObjectDecoder.Decode(deepest, UpstreamSchemas.Schemaless)["a"]));
        Assert.Contains("50 levels", Rejection(() => Parse(Nested(JsonBody.MaxDepth + 1))), StringComparison.Ordinal);
        Assert.Contains(
            "50 levels",
            Rejection(() => ObjectDecoder.Decode(new() { ["a"] = deepest }, UpstreamSchemas.Schemaless)),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_wrong_type_is_reported_with_its_path() =>
        Assert.Equal(
            "spec.containers[1].ports[0].containerPort: expected a 32-bit integer, found \"80\"",
            Rejection(() =>
                ObjectDecoder.Decode(Parse("""{"spec":{"containers":[{},{"ports":[{"containerPort":"80"}]}]}}"""), Pod)
            )
        );

    [Fact]
    public void Nodes_created_from_any_CLR_type_decode_like_parsed_ones()
    {
        var built = new JsonObject
        {
            ["metadata"] = new JsonObject
            {
                ["uid"] = Guid.Empty,
                ["generation"] = (byte)3,
                ["creationTimestamp"] = new DateTimeOffset(2025, 1, 1, 1, 0, 0, 500, TimeSpan.FromHours(1)),
            },
            ["spec"] = new JsonObject
            {
                ["priority"] = 70_000L,
                ["activeDeadlineSeconds"] = 5,
                ["overhead"] = new JsonObject { ["cpu"] = 0.5m },
            },
        };

        var decoded = ObjectDecoder.Decode(built, Pod);

        Assert.Equal(ObjectDecoder.Decode(Parse(built.ToJsonString()), Pod).ToJsonString(), decoded.ToJsonString());
        Assert.Equal("2025-01-01T00:00:00Z", (string?)decoded["metadata"]!["creationTimestamp"]);
        Assert.Equal(70_000, (int)decoded["spec"]!["priority"]!);
        Assert.Equal(70_000, (long)decoded["spec"]!["priority"]!);
    }

    [Fact]
    public void A_stored_record_loses_its_own_fields_and_gains_the_zero_values()
    {
        var stored = ModelJson.DecodeResource(
            """
            {"apiVersion":"v1","kind":"Node","metadata":{"name":"a","changeIndex":2,"creationTimestamp":"2025-01-01T00:00:00.25Z"},
             "status":{"sessionEpoch":4}}
            """u8
        );

        var decoded = ObjectDecoder.Decode(
            JsonNode.Parse(ModelJson.Encode(stored))!.AsObject(),
            UpstreamSchemas.Find("v1", "Node")!
        );

        Assert.Equal(
            """{"name":"a","creationTimestamp":"2025-01-01T00:00:00Z"}""",
            decoded["metadata"]!.ToJsonString()
        );
        Assert.Null(decoded["status"]!["sessionEpoch"]);
        Assert.Equal(0, (int)decoded["status"]!["daemonEndpoints"]!["kubeletEndpoint"]!["Port"]!);
    }

    [Fact]
    public void A_MicroTime_gets_its_trailing_zeros_back() =>
        Assert.Equal(
            "2025-01-01T00:00:00.250000Z",
            (string?)
                ObjectDecoder.Decode(
                    Parse("""{"spec":{"renewTime":"2025-01-01T00:00:00.25Z"}}"""),
                    UpstreamSchemas.Find("coordination.k8s.io/v1", "Lease")!
                )["spec"]!["renewTime"]
        );

    [Fact]
    public void A_zero_time_is_an_absent_one()
    {
        var decoded = ObjectDecoder.Decode(
            Parse(
                """{"status":{"startTime":"0001-01-01T00:00:00Z","conditions":[{"lastProbeTime":"0001-01-01T00:00:00Z"}]}}"""
            ),
            Pod
        );
        Assert.Equal(
            """{"conditions":[{"type":"","status":"","lastProbeTime":null,"lastTransitionTime":null}]}""",
            decoded["status"]!.ToJsonString()
        );
    }

    [Fact]
    public void Base64_with_spaces_stays_readable() =>
        Assert.Equal(
            "YWJjZA==",
            (string?)
                ObjectDecoder.Decode(Parse("""{"data":{"a":"YWJj ZA=="}}"""), UpstreamSchemas.Find("v1", "Secret")!)[
                    "data"
                ]!["a"]
        );

    [Fact]
    public void A_schemaless_object_keeps_everything_but_unknown_metadata()
    {
        var unknown = new List<string>();
        var decoded = ObjectDecoder.Decode(
            Parse("""{"spec":{"b":0,"a":[null,1.50]},"metadata":{"name":"a","x":1}}"""),
            UpstreamSchemas.Schemaless,
            unknown
        );
        UpstreamDefaults.Apply(decoded, UpstreamSchemas.Schemaless);

        Assert.Equal("""{"metadata":{"name":"a"},"spec":{"a":[null,1.50],"b":0}}""", decoded.ToJsonString());
        Assert.Equal(["metadata.x"], unknown);
    }

    [Theory]
    [InlineData("RollingUpdate", "1")]
    [InlineData("OnDelete", null)]
    public void Only_a_rolling_StatefulSet_gets_a_default_maxUnavailable(string type, string? expected)
    {
        var schema = UpstreamSchemas.Find("apps/v1", "StatefulSet")!;
        var json = $$"""{"spec": {"updateStrategy": {"type": "{{type}}", "rollingUpdate": {"partition": 1} } } }""";
        var decoded = ObjectDecoder.Decode(JsonNode.Parse(json)!.AsObject(), schema);

        UpstreamDefaults.Apply(decoded, schema);

        Assert.Equal(expected, decoded["spec"]!["updateStrategy"]!["rollingUpdate"]!["maxUnavailable"]?.ToJsonString());
    }

    [Fact]
    public void Reported_fields_are_limited()
    {
        var unknown = new List<string>();
        ObjectDecoder.Decode(
            new(Enumerable.Range(0, 500).Select(i => KeyValuePair.Create($"x{i}", (JsonNode?)i))),
            Pod,
            unknown
        );
        Assert.Equal(100, unknown.Count);
    }

    [Fact]
    public void A_huge_exponent_is_rejected_without_being_computed() =>
        Assert.Contains(
            "a quantity",
            Rejection(() => ObjectDecoder.Decode(Parse("""{"spec":{"overhead":{"cpu":"1e999999999"}}}"""), Pod)),
            StringComparison.Ordinal
        );

    [Fact]
    public void A_quantity_loses_its_plus_signs() =>
        Assert.Equal(
            """{"a":"1","b":"2e6"}""",
            ObjectDecoder.Decode(Parse("""{"spec":{"overhead":{"a":"+1","b":"2e+6"}}}"""), Pod)["spec"]![
                "overhead"
            ]!.ToJsonString()
        );

    [Fact]
    public void Protobuf_DeleteOptions_decode_in_any_group() =>
        Assert.Equal(
            """{"kind":"DeleteOptions","apiVersion":"apps/v1","gracePeriodSeconds":0,"preconditions":{"uid":"u"},"dryRun":["All"]}""",
            ProtobufDecoder
                .Decode(
                    Envelope("apps/v1", "DeleteOptions", [8, 0, .. Field(2, Field(1, "u"u8)), .. Field(5, "All"u8)])
                )
                .ToJsonString()
        );

    [Fact]
    public void Protobuf_lists_of_numbers_may_be_packed_and_unknown_fields_are_skipped()
    {
        byte[] securityContext = [4 << 3, 1, .. Field(4, [2, 0xac, 2]), .. Field(900, "new"u8)];
        var decoded = ProtobufDecoder.Decode(Envelope("v1", "Pod", Field(2, Field(14, securityContext))));
        Assert.Equal("""{"supplementalGroups":[1,2,300]}""", decoded["spec"]!["securityContext"]!.ToJsonString());
    }

    [Fact]
    public void Protobuf_nesting_is_limited()
    {
        var schema = Enumerable.Range(0, 5000).Aggregate(Array.Empty<byte>(), (inner, _) => Field(28, inner)); // "not"
        var body = Envelope(
            "apiextensions.k8s.io/v1",
            "CustomResourceDefinition",
            Field(2, Field(7, Field(4, Field(1, schema))))
        );
        Assert.Contains("50 levels", Rejection(() => ProtobufDecoder.Decode(body)), StringComparison.Ordinal);
    }

    [Fact]
    public void Protobuf_of_an_unknown_kind_is_rejected() =>
        Assert.Contains(
            "Widget",
            Rejection(() => ProtobufDecoder.Decode(Envelope("example.com/v1", "Widget", []))),
            StringComparison.Ordinal
        );

    [Fact]
    public void Conversion_returns_the_same_instance_for_the_same_version_and_rejects_a_broken_annotation()
    {
        var autoscaler = Parse(
            """{"apiVersion":"autoscaling/v1","kind":"HorizontalPodAutoscaler","metadata":{"annotations":{"autoscaling.alpha.kubernetes.io/metrics":"{"}}}"""
        );

        Assert.Same(autoscaler, VersionConversion.Convert(autoscaler, "autoscaling/v1"));
        Assert.Contains(
            "annotation autoscaling.alpha.kubernetes.io/metrics",
            Rejection(() => VersionConversion.Convert(autoscaler, "autoscaling/v2")),
            StringComparison.Ordinal
        );
    }

    static JsonObject Parse(string json) => JsonBody.Parse(Encoding.UTF8.GetBytes(json), out _)!.AsObject();

    static string Rejection(Func<object> action)
    {
        var error = Assert.Throws<ApiException>(action);
        Assert.Equal(400, error.Code);
        return error.Message;
    }

    static byte[] Envelope(string apiVersion, string kind, byte[] message) =>
        [
            .. "k8s\0"u8,
            .. Field(1, [.. Field(1, Encoding.UTF8.GetBytes(apiVersion)), .. Field(2, Encoding.UTF8.GetBytes(kind))]),
            .. Field(2, message),
        ];

    static byte[] Field(int number, ReadOnlySpan<byte> value)
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        writer.Write7BitEncodedInt(number << 3 | 2);
        writer.Write7BitEncodedInt(value.Length);
        writer.Write(value);
        return stream.ToArray();
    }
}
