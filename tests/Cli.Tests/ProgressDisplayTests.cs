using Orchestrator.Cli.Output;

namespace Orchestrator.Cli.Tests;

public sealed class ProgressDisplayTests
{
    [Fact]
    public void On_a_terminal_bars_stay_below_the_lines_and_are_erased_in_the_end()
    {
        using StringWriter output = new();
        using (var progress = new ProgressDisplay(output, columns: 80, TimeProvider.System))
        {
            var bar = progress.Start("layer\e", 2048);
            bar.Advance(1024);
            output.GetStringBuilder().Clear();
            progress.WriteLine("done");
        }

        Assert.Equal("\e[1F\e[Jdone\nlayer [============            ] 1 KiB / 2 KiB\n\e[1F\e[J", output.ToString());
    }

    [Fact]
    public void Elsewhere_only_the_lines_are_written()
    {
        using StringWriter output = new();
        using (var progress = new ProgressDisplay(output, columns: null, TimeProvider.System))
        {
            using var bar = progress.Start("layer", 2048);
            bar.Advance(1024);
            progress.WriteLine("done");
        }

        Assert.Equal("done\n", output.ToString());
    }
}
