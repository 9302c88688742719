using System.Reflection;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using Orchestrator.Testing;
using Xunit.Sdk;

namespace Orchestrator.Architecture.Abi;

/// <summary>Compares what the programs pass to Linux and libc with the C headers of x86-64 and arm64.</summary>
public sealed class AbiTests
{
    const BindingFlags Any = BindingFlags.Public | BindingFlags.NonPublic;

    public static TheoryData<string> Architectures => ["X64", "Arm64"];

    [Theory, MemberData(nameof(Architectures))]
    public void Constants_match_the_headers(string arch) => VerifyConstants(arch, CHeaders.Of(arch));

    [Fact]
    public void The_constants_of_one_architecture_fail_against_the_headers_of_the_other()
    {
        var failure = Assert.ThrowsAny<XunitException>(() => VerifyConstants("X64", CHeaders.Of("Arm64")));

        foreach (var name in (string[])["ONofollow", "StatMode", "Call.openat:"])
            Assert.Contains(name, failure.Message, StringComparison.Ordinal);
    }

    [Theory, MemberData(nameof(Architectures))]
    public void Structures_match_the_headers(string arch) =>
        CHeaders.Of(arch).Verify(Sections("structures.txt", ' ').SelectMany(each => Layout(each.Title, each.Entries)));

    [Theory, MemberData(nameof(Architectures))]
    public void The_agent_selects_the_open_flags_of_its_architecture(string arch)
    {
        var (directory, nofollow) = ((int, int))Invoke(
            "Contracts Native.Libc",
            "OpenFlags",
            Enum.Parse<System.Runtime.InteropServices.Architecture>(arch)
        );

        CHeaders.Of(arch).Verify([("Libc.OpenFlags", $"{directory} == O_DIRECTORY && {nofollow} == O_NOFOLLOW")]);
    }

    [Theory]
    [InlineData("X64", "X64", "")]
    [InlineData("X64", "I386", "-m32")]
    [InlineData("X64", "X64", "-mx32")]
    [InlineData("Arm64", "Arm64", "")]
    [InlineData("Arm64", "Arm", "-D__ARM_EABI__")]
    public void Seccomp_has_the_number_of_every_system_call(string arch, string table, string option)
    {
        var directory = table switch
        {
            "Arm" => "/usr/arm-linux-gnueabihf/include",
            "Arm64" => "/usr/aarch64-linux-gnu/include",
            _ => "/usr/include/x86_64-linux-gnu",
        };
        CHeaders headers = new(
            CHeaders.CompilerOf(arch),
            ["-I", directory, "-include", "asm/unistd.h", .. option.Split(' ', StringSplitOptions.RemoveEmptyEntries)]
        );
        var macros = headers
            .Names(@"(?<=#define )__(ARM_)?NR_[a-z0-9_]+\b")
            .Except(["__NR_syscalls", "__NR_arch_specific_syscall"])
            .ToList();

        Assert.True(macros.Count > 300, $"only {macros.Count} system calls");
        headers.Verify(macros.Select(macro => (table, $"({NumberOf(macro.Split("NR_")[1])}) == {macro}")));

        string NumberOf(string name) =>
            option == "-mx32"
                ? $"__X32_SYSCALL_BIT + {Math.Max(Find("Of", name), Find("OfX32", name))}"
                : $"{Find("Of", name)}";

        int Find(string method, string name) => (int)Invoke($"Runtime Arch.{arch}.{table}Numbers", method, name);
    }

    [Theory]
    [InlineData("X64", @"mov +eax, (?<value>\d+) +# (?<name>\w+)", "SYS_")]
    [InlineData("Arm64", @"\.equ +(?<name>\w+), (?<value>\S+)", "")]
    public void The_assembly_compiles_and_its_numbers_match_the_headers(string arch, string number, string prefix)
    {
        var sources = Directory
            .GetFiles(RepoRoot.Below("src/Runtime/Arch", arch), "*.S")
            .Select(File.ReadAllText)
            .ToList();

        foreach (var source in sources)
            new CHeaders(CHeaders.CompilerOf(arch)).Compile(
                source,
                "-xassembler-with-cpp",
                "-c",
                "-o",
                Path.Combine(AppContext.BaseDirectory, "assembled.o")
            );
        CHeaders
            .Of(arch)
            .Verify(
                Regex
                    .Matches(string.Concat(sources), number)
                    .Select(match => (arch, $"{match.Groups["value"]} == {prefix}{match.Groups["name"]}"))
            );
    }

    static void VerifyConstants(string arch, CHeaders headers)
    {
        SourceConstants constants = new(headers);
        headers.Verify(
            Sections("constants.txt", ';')
                .SelectMany(each =>
                    constants.Checks(each.Title.Replace("{Arch}", arch, StringComparison.Ordinal), each.Entries)
                )
        );
    }

    // .NET lays these structs out alike on both architectures, so this process can measure them.
    static IEnumerable<(string, string)> Layout(string name, string[] entries)
    {
        var (type, native) = (TypeOf(name), entries[0]);
        var fields = type.GetFields(Any | BindingFlags.Instance).OrderBy(each => each.MetadataToken).ToList();
        Assert.Equal((name, entries.Length - 1), (name, fields.Count));
        // A declared size may leave spare room.
        yield return (
            name,
            $"{Marshal.SizeOf(type)} {(type.StructLayoutAttribute!.Size > 0 ? ">=" : "==")} SIZE({native})"
        );
        foreach (var (ours, members) in fields.Zip(entries.Skip(1).Select(entry => entry.Split('+'))))
        {
            var size = string.Join(" + ", members.Select(member => $"sizeof ((struct {native} *)0)->{member}"));
            yield return ($"{name}.{ours.Name}", $"{Marshal.OffsetOf(type, ours.Name)} == AT({native}, {members[0]})");
            yield return ($"{name}.{ours.Name}", $"{Marshal.SizeOf(ours.FieldType)} == {size}");
        }
    }

    /// <summary>Each unindented line of a table, with the entries below it.</summary>
    static IEnumerable<(string Title, string[] Entries)> Sections(string file, char separator) =>
        from match in Regex.Matches(
            File.ReadAllText(RepoRoot.Below("tests/Architecture/Abi", file)),
            @"(?m)^(\w.*)((?:\n .*)*)"
        )
        select (
            match.Groups[1].Value,
            match
                .Groups[2]
                .Value.Split([separator, '\n'], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
        );

    static object Invoke(string type, string method, object argument) =>
        TypeOf(type).GetMethod(method, Any | BindingFlags.Static)!.Invoke(null, [argument])!;

    /// <param name="name">A project, a space, and a type of it.</param>
    static Type TypeOf(string name) =>
        Assembly
            .LoadFrom(ArrowTests.AssemblyOf(name.Split(' ')[0]))
            .GetType("Orchestrator." + name.Replace(' ', '.'), throwOnError: true)!;
}
