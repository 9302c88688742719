namespace Orchestrator.Year;

/// <summary>A line chart over minutes, with both axes from zero.</summary>
static class Plot
{
    const int Left = 60,
        Bottom = 340,
        Width = 680,
        Height = 300,
        Ticks = 4;

    static readonly string[] Colors = ["#0072b2", "#d55e00", "#009e73", "#cc79a7"];

    public static string Svg(string title, ILookup<string, (double X, double Y)> lines)
    {
        var points = lines.SelectMany(line => line).Append((X: 1, Y: 1)).ToList();
        var (maxX, maxY) = (points.Max(each => each.X), points.Max(each => each.Y));
        var axes = Enumerable
            .Range(0, Ticks + 1)
            .Select(tick =>
                $"""
                    <path d="M{Left} {Bottom - (Height * tick / Ticks)}h{Width}" stroke="#ddd"/>
                    <text x="{Left - 6}" y="{Bottom + 4 - (Height * tick / Ticks)}" text-anchor="end">{maxY
                        * tick
                        / Ticks:F0}</text>
                    <text x="{Left + (Width * tick / Ticks)}" y="{Bottom + 20}" text-anchor="middle">{maxX
                        * tick
                        / Ticks:0.#} min</text>
                    """
            );
        var curves = lines
            .Zip(Colors)
            .Select(
                (line, index) =>
                    $"""
                        <polyline fill="none" stroke="{line.Second}" points="{string.Join(
                            ' ',
                            line.First.Select(Position)
                        )}"/>
                        <text x="{Left + Width + 12}" y="{50
                            + (18 * index)}" fill="{line.Second}">{line.First.Key}</text>
                        """
            );
        return $"""
            <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 800 380" font-family="sans-serif" font-size="13">
            <rect width="800" height="380" fill="white"/>
            <text x="{Left}" y="22" font-weight="bold">{title}</text>
            {string.Join('\n', axes.Concat(curves))}
            </svg>
            """;

        string Position((double X, double Y) point) =>
            $"{Left + (Width * point.X / maxX):F1},{Bottom - (Height * point.Y / maxY):F1}";
    }
}
