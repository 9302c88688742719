using Grpc.Core;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.ServerCore.Security;

/// <summary>Ends the <see cref="UserSuspension"/> of a restored cluster.</summary>
sealed partial class AccessService
{
    public override Task<ConfirmUsersReply> ConfirmUsers(ConfirmUsersRequest request, ServerCallContext context) =>
        RpcErrors.Translated(async () =>
        {
            if (request.All == (request.Names.Count > 0))
                throw RpcErrors.Invalid("either name users, or use --all");
            if (request.Names.Any(name => name is "" || name.Any(char.IsControl)))
                throw RpcErrors.Invalid("the name of a user consists of printable characters");
            ConfirmUsersReply reply = new();
            WriteRequest write = new(context.User(), Origin.Orch, draft =>
            {
                reply.Names.Clear();
                if (draft.State.Find(UserSuspension.Key) is not Record record)
                    return;
                reply.Names.AddRange(
                    request.All
                        ? UserRecord
                            .All(draft.State)
                            .Where(user => user.Expires is not null && user.IsSuspended(draft.State))
                            .Select(user => user.Name)
                        : request.Names.Distinct().Where(name => UserSuspension.Covers(draft.State, name))
                );
                draft.Caller.Audit?.Annotate("orchestrator/user", request.All ? "*" : string.Join(',', request.Names));
                var change = request.All ? new Delete(record.Key) : UserSuspension.Confirm(record, request.Names);
                draft.Steps.Add(new WriteStep(0, null) { Before = [change] });
            });
            await pipeline.WriteAsync(write, context.CancellationToken);
            return reply;
        });
}
