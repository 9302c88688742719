using System.Numerics;
using Orchestrator.ApiMachinery.Decoding;

namespace Orchestrator.ApiServer.Expressions;

/// <summary>Resource quantities, such as 250m and 64Mi.</summary>
static class QuantityFunctions
{
    static readonly BigInteger Unit = 1_000_000_000;

    public static IEnumerable<Overload> All() =>
        [
            new("isQuantity(string) bool", a => Parse(a.Text(0)) is not null),
            new("quantity(string) quantity", a =>
                Parse(a.Text(0)) ?? throw new CelException("the string is not a quantity")
            ),
            new("sign(quantity) int", a => (long)Nanos(a, 0).Sign),
            new(".sign(quantity) int", a => (long)Nanos(a, 0).Sign),
            new(".isInteger(quantity) bool", a => AsInteger(Nanos(a, 0)) is not null),
            new(".asInteger(quantity) int", a =>
                AsInteger(Nanos(a, 0)) ?? throw new CelException("cannot convert value to integer")
            ),
            new(".asApproximateFloat(quantity) double", a => (double)Nanos(a, 0) / (double)Unit),
            new(".add(quantity, dyn) quantity", a => new Quantity(Nanos(a, 0) + Nanos(a, 1))),
            new(".sub(quantity, dyn) quantity", a => new Quantity(Nanos(a, 0) - Nanos(a, 1))),
            new(".isLessThan(quantity, quantity) bool", a => Nanos(a, 0) < Nanos(a, 1)),
            new(".isGreaterThan(quantity, quantity) bool", a => Nanos(a, 0) > Nanos(a, 1)),
            new(".compareTo(quantity, quantity) int", a => (long)(Nanos(a, 0) - Nanos(a, 1)).Sign),
        ];

    static Quantity? Parse(string text) =>
        text == text.Trim() && ExactQuantity.Parse(text) is { } exact ? new Quantity(exact.Nanos) : null;

    static BigInteger Nanos(Arguments a, int index) =>
        a[index] switch
        {
            Quantity quantity => quantity.Nanos,
            long whole => whole * Unit,
            _ => throw CelException.NoOverload(),
        };

    static long? AsInteger(BigInteger nanos) =>
        nanos % Unit == 0 && BigInteger.Abs(nanos / Unit) <= long.MaxValue ? (long)(nanos / Unit) : null;

    sealed record Quantity(BigInteger Nanos) : IOpaqueValue
    {
        public string TypeName => "quantity";
    }
}
