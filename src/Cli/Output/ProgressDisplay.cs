using System.Text;

namespace Orchestrator.Cli.Output;

/// <summary>Progress bars for transfers, redrawn in place. Where the output is no terminal, there are none.</summary>
/// <param name="columns">The terminal's width; null if it is none.</param>
sealed class ProgressDisplay(TextWriter output, int? columns, TimeProvider clock) : IDisposable
{
    const int BarWidth = 24;

    /// <summary>More would scroll a small terminal, and the cursor could not return to the first.</summary>
    const int MaxBars = 12;

    static readonly TimeSpan RedrawInterval = TimeSpan.FromMilliseconds(100);

    readonly Lock _lock = new();
    readonly List<Bar> _bars = [];
    int _drawn;
    long _drawnAt;

    /// <summary>On standard error, so that standard output stays the command's result.</summary>
    public static ProgressDisplay OnConsole() =>
        new(
            Console.Error,
            Environment.GetEnvironmentVariable("TERM") == "dumb" ? null : RawTerminal.ErrorColumns(),
            TimeProvider.System
        );

    /// <inheritdoc cref="Model.Values.ByteSize.Text"/>
    public static string Size(long bytes) => Model.Values.ByteSize.Text(bytes);

    /// <param name="totalBytes">Null if it is not known.</param>
    public Bar Start(string label, long? totalBytes)
    {
        var bar = new Bar(this, label, totalBytes);
        Update(() => _bars.Add(bar));
        return bar;
    }

    /// <summary>A line that stays, above the bars. It is also written where there is no terminal.</summary>
    public void WriteLine(string line) => Update(() => { }, line);

    /// <summary>Erases the bars that are left.</summary>
    public void Dispose() => Update(_bars.Clear);

    void Update(Action change, string? line = null)
    {
        lock (_lock)
        {
            change();
            var text = new StringBuilder(_drawn > 0 ? $"\e[{_drawn}F\e[J" : "");
            if (line is not null)
                text.Append(line).Append('\n');
            var shown = columns is { } width ? _bars.Take(MaxBars).Select(bar => bar.Render(width)).ToList() : [];
            foreach (var bar in shown)
                text.Append(bar).Append('\n');
            (_drawn, _drawnAt) = (shown.Count, clock.GetTimestamp());
            output.Write(text.ToString());
        }
    }

    void Tick()
    {
        if (columns is not null && clock.GetElapsedTime(Volatile.Read(ref _drawnAt)) >= RedrawInterval)
            Update(() => { });
    }

    /// <summary>One transfer. Disposing removes its bar.</summary>
    public sealed class Bar(ProgressDisplay display, string label, long? totalBytes) : IDisposable
    {
        long _bytes;

        public void Advance(long bytes)
        {
            Interlocked.Add(ref _bytes, bytes);
            display.Tick();
        }

        /// <summary>For a transfer that starts over.</summary>
        public void Reset() => Interlocked.Exchange(ref _bytes, 0);

        public void Dispose() => display.Update(() => display._bars.Remove(this));

        internal string Render(int width)
        {
            var bytes = Interlocked.Read(ref _bytes);
            var amount = Size(bytes);
            if (totalBytes is > 0 and var total)
            {
                var filled = (int)(Math.Min(bytes, total) * BarWidth / total);
                amount = $"[{new string('=', filled)}{new string(' ', BarWidth - filled)}] {amount} / {Size(total)}";
            }

            // A line that wraps would be counted as one.
            var name = string.Concat(
                label.Where(each => !char.IsControl(each)).Take(Math.Max(12, width - amount.Length - 2))
            );
            return string.Concat($"{name} {amount}".Take(width - 1));
        }
    }
}
