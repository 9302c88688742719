using System.Collections;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Xunit.Sdk;
using Base = Xunit.Assert;

namespace Orchestrator;

/// <summary>
/// xunit's assertions, with whole values in their failures: xunit cuts texts after 50 characters and lists after five
/// items. Tests get this class because their namespaces are inside its own.
/// </summary>
[StackTraceHidden]
sealed class Assert : Base
{
    [OverloadResolutionPriority(1)] // StringValues converts to both
    public static new void Equal(string? expected, string? actual) =>
        Check(() => Base.Equal(expected, actual), expected, actual);

    public static void Equal(IEnumerable<string?>? expected, IEnumerable<string?>? actual) =>
        Check(() => Base.Equal(expected, actual), expected, actual);

    public static void Equal<T1, T2>((T1, T2) expected, (T1, T2) actual) =>
        Check(() => Base.Equal(expected, actual), expected, actual);

    public static void Equal<T1, T2, T3>((T1, T2, T3) expected, (T1, T2, T3) actual) =>
        Check(() => Base.Equal(expected, actual), expected, actual);

    public static new void Contains(
        string expected,
        string? actual,
        StringComparison comparison = StringComparison.Ordinal
    ) => Check(() => Base.Contains(expected, actual, comparison), expected, actual);

    public static new void StartsWith(
        string? expected,
        string? actual,
        StringComparison comparison = StringComparison.Ordinal
    ) => Check(() => Base.StartsWith(expected, actual, comparison), expected, actual);

    public static new void EndsWith(
        string? expected,
        string? actual,
        StringComparison comparison = StringComparison.Ordinal
    ) => Check(() => Base.EndsWith(expected, actual, comparison), expected, actual);

    public static new void Matches(string pattern, string? actual) =>
        Check(() => Base.Matches(pattern, actual), pattern, actual);

    public static new void Empty(IEnumerable actual) => Check(() => Base.Empty(actual), "", actual);

    public static void Null(string? actual) => Check(() => Base.Null(actual), null, actual);

    static void Check(Action assertion, object? expected, object? actual)
    {
        try
        {
            assertion();
        }
        catch (XunitException failure) when (failure.Message.Contains("···", StringComparison.Ordinal))
        {
            throw new XunitException($"{failure.Message}\n--- expected\n{Text(expected)}\n--- actual\n{Text(actual)}");
        }
    }

    static string Text(object? value) =>
        value is IEnumerable items and not string ? string.Join('\n', items.Cast<object?>()) : $"{value ?? "null"}";
}
