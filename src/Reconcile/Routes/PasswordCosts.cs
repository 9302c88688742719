using System.Globalization;

namespace Orchestrator.Reconcile.Routes;

/// <summary>Which password hashes an ingress computes. A hash names its own cost, which can be days. Source: crypt(5).</summary>
static class PasswordCosts
{
    /// <summary>Each takes about a second.</summary>
    const int MaxBcryptCost = 14,
        MaxShaRounds = 1_000_000;

    public static string Limits { get; } =
        $"use bcrypt up to cost {MaxBcryptCost}, or SHA-crypt up to {MaxShaRounds} rounds";

    public static bool IsBounded(string hash) =>
        hash.Split('$', 4) switch
        {
            ["", "1" or "3" or "apr1", ..] => true,
            ["", "2a" or "2b" or "2x" or "2y", var cost, _] => IsAtMost(cost, MaxBcryptCost),
            ["", "5" or "6", var first, _] => first.Split('=', 2) is not ["rounds", var rounds]
                || IsAtMost(rounds, MaxShaRounds),
            // The presets of yescrypt and scrypt that need up to 64 MiB.
            ["", "y" or "gy", ['j', (>= '7' and <= '9') or 'A' or 'B', '5' or 'T'], _] => true,
            ["", "7", var setting, _] => setting.StartsWith("CU..../....", StringComparison.Ordinal),
            _ => hash is not ['$' or '_', ..],
        };

    static bool IsAtMost(string text, int limit) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= limit;
}
