using System.CommandLine;
using ActorCluster.Client.Administration;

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
            await auth.DeleteUserAsync(parsed.GetValue(Name)!);
            return $"user {parsed.GetValue(Name)} deleted";
        }),
        new Command("get", "Lists a user's roles") { Name }.Shows(async (auth, parsed) =>
        {
            var roles = await auth.GetRolesAsync(parsed.GetValue(Name)!);
            return new Printout(new { roles }, roles);
        }),
        new Command("list", "Lists the users").Shows(async (auth, _) =>
        {
            var users = await auth.ListUsersAsync();
            return new Printout(new { users }, users);
        }),
        new Command("grant-role", "Gives a user a role") { Name, Role }.Changes(async (auth, parsed) =>
        {
            var (user, role) = (parsed.GetValue(Name)!, parsed.GetValue(Role)!);
            await auth.GrantRoleAsync(user, role);
            return $"role {role} granted to user {user}";
        }),
        new Command("revoke-role", "Takes a role from a user") { Name, Role }.Changes(async (auth, parsed) =>
        {
            var (user, role) = (parsed.GetValue(Name)!, parsed.GetValue(Role)!);
            await auth.RevokeRoleAsync(user, role);
            return $"role {role} revoked from user {user}";
        }),
    };

    private static async Task<string> AddAsync(IAuthClient auth, ParseResult parsed)
    {
        var name = NewPassword.NameAlone(parsed.GetValue(Name)!);
        var (file, hasNone) = (parsed.GetValue(PasswordFile), parsed.GetValue(NoPassword));
        if (hasNone && file is not null)
        {
            throw new FormatException("give either --no-password or --new-password-file");
        }

        await auth.AddUserAsync(name, hasNone ? null : NewPassword.Read(name, file));
        return $"user {name} added";
    }

    private static async Task<string> PasswdAsync(IAuthClient auth, ParseResult parsed)
    {
        var name = NewPassword.NameAlone(parsed.GetValue(Name)!);
        await auth.ChangePasswordAsync(name, NewPassword.Read(name, parsed.GetValue(PasswordFile)));
        return $"password of user {name} changed";
    }
}
