using System.CommandLine;
using System.Globalization;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Commands.Administration;

/// <summary><c>orch cluster</c>: the servers of the control plane, how they are, who takes part, and the backup of what they hold.</summary>
static class ClusterCommand
{
    /// <summary>A server that says nothing for so long is shown as unreachable.</summary>
    static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(2);

    public static Command Create(SharedOptions shared) => new("cluster", "Manage the cluster: setup, upgrades, status, members, backup, encryption.")
    {
        Status(shared), Members(shared), Add(shared),
        Change(shared, "promote", "Promote a learner to a voting member, once it has caught up.", (client, name, token) => client.PromoteMemberAsync(new PromoteMemberRequest { Name = name }, cancellationToken: token)),
        Change(shared, "remove", "Remove a server from the cluster.", (client, name, token) => client.RemoveMemberAsync(new RemoveMemberRequest { Name = name }, cancellationToken: token)),
        BackupCommand.Create(shared), Restore(), Recover(),
        EncryptionCommands.Status(shared), EncryptionCommands.RotateKey(shared), EncryptionCommands.PurgeSecret(shared),
    };

    static Command Status(SharedOptions shared)
    {
        var command = new Command("status", "Show the status of each server.");
        command.SetAction(async (parsed, token) =>
        {
            using var cluster = shared.Connect(parsed);
            var members = (await cluster.MaintainAsync(client => client.ListMembersAsync(new ListMembersRequest(), cancellationToken: token).ResponseAsync)).Members;
            var statuses = await Task.WhenAll(members.Select(member => StatusOfAsync(cluster, member, token)));
            var lags = await ServerLag.MeasureAsync(members, statuses, index => StatusOfAsync(cluster, members[index], token), token);
            var rows = members.Zip(statuses, (member, status) => (IReadOnlyList<string>)
            [
                NameOf(member), Role(status?.Role ?? member.Role), member.Api, status?.Version ?? member.Version, Number(status?.Term), Number(status?.AppliedIndex), Number(status?.Revision),
                Number(status?.Objects), status is null ? "" : $"{status.DataBytes / 1048576.0:0.0} MiB", status is null ? "unreachable" : status.Failure.Length > 0 ? status.Failure
                    : lags[members.IndexOf(member)] is > 0 and var lag ? ServerLag.Text(lag) : "ok",
            ]);
            Console.Write(TextTable.Text(["NAME", "ROLE", "API", "VERSION", "TERM", "INDEX", "REVISION", "OBJECTS", "DATA", "STATUS"], rows.ToList()));
            foreach (var vip in statuses.OfType<ServerStatus>().Where(status => status.Vip.Length > 0).GroupBy(status => status.Vip, status => status.VipHolder))
                Console.WriteLine($"virtual IP {vip.Key} is held by {string.Join(" and ", vip.Except([""]).DefaultIfEmpty("no server"))}");
            var votes = members.Zip(statuses).Where(each => each.First.Role != MemberRole.Learner).ToList();
            var alive = votes.Count(each => each.Second is { Failure.Length: 0 });
            var majority = (votes.Count / 2) + 1;
            Console.WriteLine($"{alive} of {votes.Count} servers that vote respond; quorum needs {majority}, {int.Max(0, alive - lags.Count(lag => lag > 0) - majority)} more may fail");
            return alive >= majority ? 0 : 1;
        });
        return command;
    }

    static Command Members(SharedOptions shared)
    {
        var command = new Command("members", "List the servers of the cluster.");
        command.SetAction(async (parsed, token) =>
        {
            using var cluster = shared.Connect(parsed);
            Show((await cluster.MaintainAsync(client => client.ListMembersAsync(new ListMembersRequest(), cancellationToken: token).ResponseAsync)).Members);
            return 0;
        });
        return command;
    }

    static Command Add(SharedOptions shared)
    {
        var name = new Argument<string>("name") { Description = "the server's name" };
        var address = new Argument<string>("address") { Description = "its API address, as host[:port]" };
        var command = new Command("add", "Add a server as a learner. `orchd server --join` does this automatically.") { name, address };
        command.SetAction(async (parsed, token) =>
        {
            var api = SharedOptions.AddressOf(parsed.GetValue(address)!); // required
            var request = new AddMemberRequest { Name = parsed.GetValue(name)!, Api = api.ToString(), Raft = $"{api.Host}:{api.Port + 1}" }; // required
            using var cluster = shared.Connect(parsed);
            Show((await cluster.MaintainAsync(client => client.AddMemberAsync(request, cancellationToken: token).ResponseAsync)).Members);
            return 0;
        });
        return command;
    }

    static Command Change(SharedOptions shared, string verb, string description, Func<Maintenance.MaintenanceClient, string, CancellationToken, AsyncUnaryCall<ListMembersReply>> change)
    {
        var name = new Argument<string>("name") { Description = "the server's name, as `orch cluster members` shows it" };
        var command = new Command(verb, description) { name };
        command.SetAction(async (parsed, token) =>
        {
            using var cluster = shared.Connect(parsed);
            Show((await cluster.MaintainAsync(client => change(client, parsed.GetValue(name)!, token).ResponseAsync)).Members); // required
            return 0;
        });
        return command;
    }

    static Command Restore() => Elsewhere("restore", "Explain how to restore a backup, which is done on a server.",
        "restore a backup on the first server of the new cluster, before starting it:\n  orchd server restore FILE --advertise ADDRESS\n  orchd server restore TARGET --key-file RECOVERY_KEY --advertise ADDRESS   (scheduled backups)\nThen start it, and join the other servers with a token from `orch token create`");

    static Command Recover() => Elsewhere("recover", "Explain how to recover from a permanent loss of quorum, which is done on a surviving server.",
        "to recover from a permanent loss of quorum, stop orchd on a surviving server and run\n  orchd server recover --advertise ADDRESS\nIt shows what it found, and changes nothing without --yes");

    static Command Elsewhere(string verb, string description, string how)
    {
        var command = new Command(verb, description);
        command.SetAction(_ =>
        {
            Console.Error.WriteLine(how);
            return 1;
        });
        return command;
    }

    public static async Task<ServerStatus?> StatusOfAsync(ClusterConnection cluster, Member member, CancellationToken token)
    {
        if (!Uri.TryCreate(member.Api, UriKind.Absolute, out var api)) return null;
        try
        {
            return await cluster.MaintenanceAt(api).StatusAsync(new StatusRequest(), deadline: DateTime.UtcNow + StatusTimeout, cancellationToken: token);
        }
        catch (RpcException) when (!token.IsCancellationRequested)
        {
            return null;
        }
    }

    static void Show(IEnumerable<Member> members) => Console.Write(TextTable.Text(
        ["NAME", "ROLE", "RAFT", "API", "VERSION"],
        members.Select(member => (IReadOnlyList<string>)[NameOf(member), Role(member.Role), member.Raft, member.Api, member.Version]).ToList()));

    public static string NameOf(Member member) => member.Name.Length > 0 ? member.Name : "<unknown>";

    static string Role(MemberRole role) => role switch
    {
        MemberRole.Leader => "leader",
        MemberRole.Follower => "follower",
        MemberRole.Learner => "learner",
        MemberRole.Unknown => "unknown",
        _ => role.ToString(),
    };

    static string Number(long? number) => number?.ToString(CultureInfo.InvariantCulture) ?? "";
}
