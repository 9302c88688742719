using System.CommandLine;
using Google.Protobuf;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.Meta;

namespace Orchestrator.Cli.Commands.Administration;

/// <summary><c>orch user</c>: the people and programs that have a client certificate.</summary>
static class UserCommand
{
    public static Command Create(SharedOptions shared) =>
        new("user", "Add, list and revoke users.")
        {
            Add(shared),
            List(shared),
            Revoke(shared),
            UserConfirmCommand.Create(shared),
        };

    static Command Add(SharedOptions shared)
    {
        var name = new Argument<string>("name");
        var roles = new Option<string[]>("--role")
        {
            Description = "a role to bind, such as view, edit, admin or cluster-admin; repeatable",
        };
        var everywhere = new Option<bool>("--all-namespaces", "-A")
        {
            Description = "bind the roles in the whole cluster",
        };
        var groups = new Option<string[]>("--group") { Description = "a group of the user; repeatable" };
        var ttl = new Option<string>("--ttl")
        {
            Description = "how long the certificate is valid, such as 8h or 365d; 90d by default",
        };
        var renewable = new Option<bool>("--renewable")
        {
            Description = "let the user's orch extend the certificate until the user is revoked; not with --ttl",
        };
        var command = new Command("add", "Issue a certificate and print a kubeconfig for kubectl and orch.")
        {
            name,
            roles,
            everywhere,
            groups,
            ttl,
            renewable,
        };
        var presets = CliModules.All.Select(module => module.UserPreset()).OfType<IUserPreset>().ToList();
        foreach (var option in presets.SelectMany(preset => preset.Options))
            command.Add(option);
        command.SetAction(
            async (parsed, token) =>
            {
                using var key = CredentialFiles.NewKey();
                var request = new AddUserRequest
                {
                    Name = parsed.GetRequiredValue(name),
                    SigningRequest = ByteString.CopyFrom(CredentialFiles.RequestFor(key)),
                    Groups = { parsed.GetValue(groups) ?? [] },
                    Roles = { parsed.GetValue(roles) ?? [] },
                    Namespace = shared.GivenNamespace(parsed) ?? "",
                    TtlSeconds = parsed.GetValue(ttl) is { } life ? TokenCommand.Seconds(life) : 0,
                    Renewable = parsed.GetValue(renewable),
                };
                var preset = presets.Find(each => each.Apply(parsed, request));
                var (@namespace, bound) = (request.Namespace is "" ? null : request.Namespace, request.Roles.ToArray());
                if (
                    parsed.GetValue(everywhere)
                        ? @namespace is not null
                        : @namespace is null && bound is not ([] or ["cluster-admin"])
                )
                    throw new CliException(
                        "say where the role applies: either -n NAMESPACE, or -A for the whole cluster"
                    );
                using var cluster = shared.Connect(parsed);
                Task<JoinReply> AddAsync() =>
                    cluster.AskAccessAsync(client =>
                        client.AddUserAsync(request, cancellationToken: token).WithWarningsAsync(new Warnings().Print)
                    );
                var reply = await (preset?.AddAsync(parsed, cluster, AddAsync, token) ?? AddAsync());
                if (
                    @namespace is not null
                    && bound.FirstOrDefault(role => role.StartsWith("orchestrator:image-", StringComparison.Ordinal))
                        is { } images
                )
                    await Console.Error.WriteLineAsync(
                        $"warning: in a namespace, {images} covers only images named {NamespaceImages.NameOf(@namespace, "NAME")}; for a credential that deploys one application, use --app {@namespace}"
                    );
                if (
                    request.Renewable
                    && !Credential
                        .FromPem(reply.Certificate, key.ExportPkcs8PrivateKeyPem(), reply.Roots)
                        .Identity.IsRenewable
                )
                    await Console.Error.WriteLineAsync(
                        "warning: the certificate is not renewable; repeat this once the servers are upgraded"
                    );
                var address = parsed.GetValue<string>("--server") is null
                    ? await cluster.StableAddressAsync(token)
                    : cluster.Server;
                var server = address.GetLeftPart(UriPartial.Authority);
                Console.Write(
                    Kubeconfig.Of(
                        new(
                            $"orch-{request.Name}",
                            server,
                            reply.Roots,
                            reply.Certificate,
                            key.ExportPkcs8PrivateKeyPem(),
                            @namespace
                        )
                    )
                );
                return 0;
            }
        );
        return command;
    }

    static Command List(SharedOptions shared)
    {
        var command = new Command("ls", "List the users with certificates, and their roles.") { Aliases = { "list" } };
        command.SetAction(
            async (parsed, token) =>
            {
                using var cluster = shared.Connect(parsed);
                var reply = await cluster.AskAccessAsync(client =>
                    client.ListUsersAsync(new ListUsersRequest(), cancellationToken: token).ResponseAsync
                );
                Console.Write(
                    TextTable.Text(["NAME", "STATUS", "ROLES", "GROUPS", "EXPIRES"], [.. reply.Users.Select(Row)])
                );
                return 0;
            }
        );
        return command;
    }

    static Command Revoke(SharedOptions shared)
    {
        var name = new Argument<string>("name");
        var command = new Command("revoke", "Revoke all certificates of a user, and end their open streams.") { name };
        command.SetAction(
            async (parsed, token) =>
            {
                using var cluster = shared.Connect(parsed);
                var request = new RevokeUserRequest { Name = parsed.GetRequiredValue(name) };
                var reply = await cluster.AskAccessAsync(client =>
                    client.RevokeUserAsync(request, cancellationToken: token).ResponseAsync
                );
                Console.WriteLine($"user {request.Name} revoked");
                if (request.Name == "admin")
                    Console.WriteLine(
                        "Each server writes a new admin.json. Import it again elsewhere, and run `orch kubeconfig --merge`."
                    );
                if (reply.RemainingRoles.Count > 0)
                    await Console.Error.WriteLineAsync(
                        $"warning: a new user of this name would still get: {Listed(reply.RemainingRoles)}"
                    );
                return 0;
            }
        );
        return command;
    }

    static string[] Row(UserSummary user) =>
        [
            user.Name,
            user.Status,
            Listed(user.Roles),
            Listed(user.Groups),
            user.ExpiresUnixSeconds == 0 ? "-" : TokenCommand.Until(user.ExpiresUnixSeconds),
        ];

    static string Listed(IEnumerable<string> names) => string.Join(',', names.DefaultIfEmpty("<none>"));
}
