using System.Globalization;
using System.Text;
using System.Text.Json;
using CsCheck;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Record = Orchestrator.Model.Meta.Record;

namespace Orchestrator.Model.Tests;

/// <summary>Servers of different releases read one log: the quick ways of reading and writing must never differ from the general ones.</summary>
public sealed class CommandReaderTests
{
    static readonly Record Note = new() { Metadata = new ObjectMeta { Name = "note" }, Data = "ä\"" };

    static readonly Operation[] Puts = [new Create(Note), new Update(Note), new UpdateStatus(Note)];

    static readonly Gen<byte[]> Commands = Gen.Select(
        Gen.Bool.Select(isNamed => isNamed ? "ü" : ""), Gen.DateTimeOffset, Gen.Bool, Gen.Bool, Gen.Int[0, Puts.Length].Select(i => Puts.ElementAtOrDefault(i) ?? new Delete(Note.Key)).Array[0, 3],
        (author, time, isIndexed, isFenced, operations) => ModelJson.Encode(new Command("id", time, author) { Indexed = isIndexed, Fence = isFenced ? new Fence { LeaderEpoch = 7 } : null, Operations = operations }));

    [Fact]
    public void A_command_that_only_puts_is_read_the_quick_way() =>
        Assert.NotNull(CommandReader.Usual(ModelJson.Encode(new Command("id", DateTimeOffset.UnixEpoch, "me") { Fence = new Fence { LeaderEpoch = 7 }, Operations = Puts })));

    [Fact]
    public void Every_command_is_read_as_the_serializer_reads_it() => Commands.Sample(AreReadAlike, iter: 1_000);

    [Fact]
    public void A_command_with_one_byte_changed_is_read_or_refused_as_by_the_serializer() => Gen.Select(Commands, Gen.Int[0, 999], Gen.Byte).Sample((json, at, other) =>
    {
        json[at % json.Length] = other;
        AreReadAlike(json);
    }, iter: 10_000);

    [Fact]
    public void A_time_is_written_in_microseconds_without_zeros_at_its_end() => Gen.Select(Gen.DateTimeOffset, Gen.Int[0, 8]).Sample((any, zeros) =>
    {
        var time = new DateTimeOffset(any.UtcTicks - (any.UtcTicks % (long)Math.Pow(10, zeros)), TimeSpan.Zero);
        var expected = time.ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFF'Z'", CultureInfo.InvariantCulture);
        Assert.Contains($"\"{expected}\"", Encoding.UTF8.GetString(ModelJson.Encode(new Command("id", time, "me"))), StringComparison.Ordinal);
    }, iter: 1_000);

    static void AreReadAlike(byte[] json) => Assert.Equal(Outcome(() => ModelJson.Decode<Command>(json)), Outcome(() => CommandReader.Read(json)));

    static string Outcome(Func<Command> read)
    {
        try
        {
            return Encoding.UTF8.GetString(ModelJson.Encode(read()));
        }
        catch (Exception refused) when (refused is JsonException or NotSupportedException or InvalidOperationException)
        {
            return "refused";
        }
    }
}
