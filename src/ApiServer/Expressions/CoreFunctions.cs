using Google.Protobuf;

namespace Orchestrator.ApiServer.Expressions;

/// <summary>Operators, conversions, sizes and optionals.</summary>
static class CoreFunctions
{
    static readonly string[] Numbers = ["int", "uint", "double"];

    public static IEnumerable<Overload> All() =>
        [.. Operators(), .. Orderings(), .. Conversions(), .. Sizes("size"), .. Sizes(".size"), .. Optionals()];

    static IEnumerable<Overload> Operators() =>
        [
            new("==(T, T) bool", a => CelValues.Equal(a[0], a[1], a.Budget)),
            new("!=(T, T) bool", a => !CelValues.Equal(a[0], a[1], a.Budget)),
            new("!(bool) bool", a => !a.Get<bool>(0)),
            new("in(T, list:T) bool", a => CelValues.Contains(a.Get<IReadOnlyList<object?>>(1), a[0], a.Budget)),
            new("in(dyn, map) bool", a => a.Get<CelMap>(1).TryGet(CelValues.AsKey(a[0], a.Budget), out _)),
            new("+(string, string) string", a => a.Text(0) + a.Text(1)),
            new("+(bytes, bytes) bytes", ScalarOperations.Of("a + b")),
            new("+(list:T, list:T) list:T", a =>
                a[0] is UnorderedList set ? set.Merge(a.Items(1), a.Budget) : a.Items(0).Concat(a.Items(1)).ToList()
            ),
            new("/(double, double) double", a => a.Get<double>(0) / a.Get<double>(1)), // the package has no infinity
            new("-(int) int", ScalarOperations.Of("-a")),
            new("-(double) double", ScalarOperations.Of("-a")),
            .. from type in Numbers
            from sign in type == "double" ? "+-*" : "+-*/%"
            select new Overload($"{sign}({type}, {type}) {type}", ScalarOperations.Of($"a {sign} b")),
        ];

    static IEnumerable<Overload> Orderings()
    {
        string[] others = ["string", "bool", "bytes", "timestamp", "duration"];
        var pairs = Numbers
            .SelectMany(left => Numbers.Select(right => $"{left}, {right}"))
            .Concat(others.Select(type => $"{type}, {type}"));
        return pairs.SelectMany<string, Overload>(pair =>
            [
                new($"<({pair}) bool", a => Compare(a) < 0),
                new($"<=({pair}) bool", a => Compare(a) <= 0),
                new($">({pair}) bool", a => Compare(a) > 0),
                new($">=({pair}) bool", a => Compare(a) >= 0),
            ]
        );

        static int Compare(Arguments a) => CelValues.Compare(a[0], a[1], a.Budget);
    }

    static IEnumerable<Overload> Conversions() =>
        [
            new("dyn(dyn) dyn", a => a[0]),
            new("type(dyn) type", a => new CelType(CelValues.TypeOf(a[0]))),
            new("bool(string) bool", a => a.Text(0) switch
                {
                    "1" or "t" or "T" or "true" or "True" or "TRUE" => true,
                    "0" or "f" or "F" or "false" or "False" or "FALSE" => false,
                    _ => throw new CelException("type conversion error from 'string' to 'bool'"),
                }),
            new("string(bool) string", a => a.Get<bool>(0) ? "true" : "false"),
            .. To("bool", ["bool"]),
            .. To("bytes", ["bytes", "string"]),
            .. To("string", [.. Numbers, "string", "bytes"]),
            .. Numbers.SelectMany(type => To(type, [.. Numbers, "string"])),
        ];

    static IEnumerable<Overload> To(string type, string[] sources) =>
        sources.Select(source => new Overload($"{type}({source}) {type}", ScalarOperations.Of($"{type}(a)")));

    static IEnumerable<Overload> Sizes(string name) =>
        [
            new($"{name}(list) int", a => (long)a.Get<IReadOnlyList<object?>>(0).Count),
            new($"{name}(string) int", a => StringFunctions.CodePoints(a.Text(0))),
            new($"{name}(map) int", a => (long)a.Get<CelMap>(0).Count),
            new($"{name}(bytes) int", a => (long)a.Get<ByteString>(0).Length),
        ];

    static IEnumerable<Overload> Optionals() =>
        [
            new("optional.of(T) optional:T", a => CelOptional.Of(a[0])),
            new("optional.none() optional:dyn", _ => CelOptional.None),
            new("optional.ofNonZeroValue(T) optional:T", a => IsZero(a[0]) ? CelOptional.None : CelOptional.Of(a[0])),
            new("optional.unwrap(list:optional:T) list:T", Unwrap),
            new(".unwrapOpt(list:optional:T) list:T", Unwrap),
            new(".hasValue(optional) bool", a => a.Get<CelOptional>(0).HasValue),
            new(".value(optional:T) T", a =>
                a[0] is CelOptional { HasValue: true } present
                    ? present.Value
                    : throw new CelException("optional.none() dereference")
            ),
            // The evaluator short-circuits these two if the target has a value.
            new(".or(optional:T, optional:T) optional:T", a => a[1]),
            new(".orValue(optional:T, T) T", a => a[1]),
        ];

    static object?[] Unwrap(Arguments a) =>
        [
            .. a.Items(0)
                .Select(item => item as CelOptional ?? throw CelException.NoOverload())
                .Where(item => item.HasValue)
                .Select(item => item.Value),
        ];

    static bool IsZero(object? value) =>
        value
            is null
                or false
                or 0L
                or 0UL
                or 0.0
                or ""
                or ByteString { IsEmpty: true }
                or CelMap { Count: 0 }
                or IReadOnlyList<object?> { Count: 0 }
                or Google.Protobuf.WellKnownTypes.Duration { Seconds: 0, Nanos: 0 };
}
