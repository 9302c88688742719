using System.Text;
using Orchestrator.Contracts;

namespace Orchestrator.Store.Raft;

/// <summary>The members that a data directory starts with, and whether it belongs to this server.</summary>
static class FirstMembers
{
    /// <summary>
    /// A joining server starts with the voters, because DotNext gives no vote to a stranger. It is not among them, since
    /// a member that a replayed entry removes never campaigns again. A file tells it from a server that has moved.
    /// </summary>
    /// <exception cref="NotAMemberException">This endpoint is no member, and is not joining.</exception>
    public static async Task EnsureAsync(StoreOptions options, CancellationToken token)
    {
        var (path, joining) = (RaftStateLog.MembersPath(options), Path.Combine(options.DataDirectory, "joining"));
        var self = options.RaftEndpoint;
        if (options.Join && MemberFile.Read(path).Count == 0)
            DurableFile.Replace(joining, Encoding.UTF8.GetBytes($"{self}"));
        await MemberFile.CreateAsync(
            path,
            options.Members.Select(member => member.Raft).Where(member => !options.Join || !member.Equals(self)),
            token,
            options.MembersIndex
        );
        var members = MemberFile.Read(path);
        if (members.Contains(self))
            File.Delete(joining);
        else if (!File.Exists(joining) || await File.ReadAllTextAsync(joining, token) != $"{self}")
            throw new NotAMemberException(options.DataDirectory, self, members);
    }
}
