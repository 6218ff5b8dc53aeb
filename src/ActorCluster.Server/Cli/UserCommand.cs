using System.CommandLine;
using ActorCluster.Auth.Wire;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster user add|delete|get|list|passwd|grant-role|revoke-role</c>.</summary>
internal static class UserCommand
{
    private const string Variable = "ACTORCLUSTER_NEW_PASSWORD";

    private static readonly Argument<string> Name = new("name") { Description = "The user" };
    private static readonly Argument<string> Role = new("role") { Description = "The role" };
    private static readonly Option<bool> NoPassword = new("--no-password") { Description = "The user logs in by certificate only" };
    private static readonly Option<string?> PasswordFile = new("--new-password-file")
    {
        Description = $"Read the new password from this file; - is standard input. Default: ${Variable}, else a prompt",
        HelpName = "FILE",
    };

    private static readonly PasswordSource NewPassword = new(PasswordFile.Name, Variable, isNew: true);

    public static Command Create() => new("user", "Shows and changes users")
    {
        new Command("add", "Adds a user without roles") { Name, PasswordFile, NoPassword }.Changes(AddAsync),
        new Command("passwd", "Changes a user's password, which voids the user's tokens") { Name, PasswordFile }.Changes(PasswdAsync),
        new Command("delete", "Deletes a user") { Name }.Changes(async (auth, parsed) =>
        {
            await auth.CallAsync<AuthUserDeleteResponse>(new AuthUserDeleteRequest { Name = parsed.GetValue(Name) });
            return $"user {parsed.GetValue(Name)} deleted";
        }),
        new Command("get", "Lists a user's roles") { Name }.Shows(async (auth, parsed) =>
        {
            var roles = (await auth.CallAsync<AuthUserGetResponse>(new AuthUserGetRequest { Name = parsed.GetValue(Name) })).Roles;
            return new Printout(new { roles }, roles);
        }),
        new Command("list", "Lists the users").Shows(async (auth, _) =>
        {
            var users = (await auth.CallAsync<AuthUserListResponse>(new AuthUserListRequest())).Users;
            return new Printout(new { users }, users);
        }),
        new Command("grant-role", "Gives a user a role") { Name, Role }.Changes(async (auth, parsed) =>
        {
            var request = new AuthUserGrantRoleRequest { User = parsed.GetValue(Name), Role = parsed.GetValue(Role) };
            await auth.CallAsync<AuthUserGrantRoleResponse>(request);
            return $"role {request.Role} granted to user {request.User}";
        }),
        new Command("revoke-role", "Takes a role from a user") { Name, Role }.Changes(async (auth, parsed) =>
        {
            var request = new AuthUserRevokeRoleRequest { Name = parsed.GetValue(Name), Role = parsed.GetValue(Role) };
            await auth.CallAsync<AuthUserRevokeRoleResponse>(request);
            return $"role {request.Role} revoked from user {request.Name}";
        }),
    };

    private static async Task<string> AddAsync(AuthCalls auth, ParseResult parsed)
    {
        var name = NewPassword.NameAlone(parsed.GetValue(Name)!);
        var (file, hasNone) = (parsed.GetValue(PasswordFile), parsed.GetValue(NoPassword));
        if (hasNone && file is not null)
        {
            throw new FormatException("give either --no-password or --new-password-file");
        }

        await auth.CallAsync<AuthUserAddResponse>(new AuthUserAddRequest
        {
            Name = name,
            Password = hasNone ? "" : NewPassword.Read(name, file),
            Options = new UserAddOptions { NoPassword = hasNone },
        });
        return $"user {name} added";
    }

    private static async Task<string> PasswdAsync(AuthCalls auth, ParseResult parsed)
    {
        var name = NewPassword.NameAlone(parsed.GetValue(Name)!);
        var request = new AuthUserChangePasswordRequest { Name = name, Password = NewPassword.Read(name, parsed.GetValue(PasswordFile)) };
        await auth.CallAsync<AuthUserChangePasswordResponse>(request);
        return $"password of user {name} changed";
    }
}
