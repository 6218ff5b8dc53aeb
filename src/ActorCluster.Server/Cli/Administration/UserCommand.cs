using System.CommandLine;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Spaces;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster user add|delete|get|list|passwd|grant-role|revoke-role|default-space</c>.</summary>
internal static class UserCommand
{
    private const string Variable = "ACTORCLUSTER_NEW_PASSWORD";

    private static readonly Argument<string> Name = new("name") { Description = "The user" };
    private static readonly Argument<string> Role = new("role") { Description = "The role" };
    private static readonly Argument<string> SpaceName = new("space") { Description = "The space, or default" };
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
        new Command("default-space", "Sends a user's requests to a space unless they name one") { Name, SpaceName }.Changes(SetSpaceAsync),
    };

    /// <summary>The new role comes before the old one goes, so that no request reaches the cluster's default space meanwhile.</summary>
    private static async Task<string> SetSpaceAsync(IAuthClient auth, ParseResult parsed)
    {
        var (user, space) = (parsed.GetValue(Name)!, parsed.GetValue(SpaceName)!);
        var role = SpaceRoles.DefaultSpacePrefix + SpaceHeader.Checked(space);
        var earlier = (await auth.GetRolesAsync(user)).Where(held => SpaceRoles.NamesDefaultSpace(held) && held != role).ToList();
        if (space != Space.Default)
        {
            await ((await auth.ListRolesAsync()).Contains(role) ? Task.CompletedTask : auth.AddRoleAsync(role));
            await auth.GrantRoleAsync(user, role);
        }

        foreach (var held in earlier)
        {
            await auth.RevokeRoleAsync(user, held);
        }

        return $"user {user} has the default space {space}";
    }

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
