using System.CommandLine;
using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Core.Spaces;
using ActorCluster.Server.Cli.Arguments;

namespace ActorCluster.Server.Cli.Administration;

/// <summary><c>actorcluster user add|delete|get|list|passwd|grant-role|revoke-role|default-space|space-admin</c>.</summary>
internal static class UserCommand
{
    public const string Variable = "ACTORCLUSTER_NEW_PASSWORD";

    private static readonly Argument<string> Name = new("name") { Description = "The user" };
    private static readonly Argument<string> Role = new("role") { Description = "The role" };
    private static readonly Argument<string> SpaceName = new("space") { Description = "The space, or default" };
    private static readonly Argument<string> NamedSpace = new("space") { Description = "The space" };
    private static readonly Option<bool> NoPassword = new("--no-password") { Description = "The user logs in by certificate only" };
    private static readonly Option<string[]> Roles = new("--role") { Description = "A role to grant; repeatable", HelpName = "ROLE" };
    private static readonly Option<string?> PasswordFile = new("--new-password-file")
    {
        Description = $"Read the new password from this file; - is standard input. Default: ${Variable}, else a prompt",
        HelpName = "FILE",
    };

    private static readonly PasswordSource NewPassword = new(PasswordFile.Name, Variable, isNew: true);

    public static Command Create() => new("user", "Shows and changes users")
    {
        new Command("add", "Adds a user") { Name, PasswordFile, NoPassword, Roles }
            .Changes(AddAsync, parsed => $"user {UserOf(parsed)} added"),
        new Command("passwd", "Changes a user's password, which revokes the user's tokens") { Name, PasswordFile }
            .Changes(PasswdAsync, parsed => $"password of user {UserOf(parsed)} changed"),
        new Command("delete", "Deletes a user") { Name }
            .Changes((auth, parsed) => auth.DeleteUserAsync(UserOf(parsed)), parsed => $"user {UserOf(parsed)} deleted"),
        new Command("get", "Lists a user's roles") { Name }.Lists("roles", (auth, parsed) => auth.GetRolesAsync(UserOf(parsed))),
        new Command("list", "Lists the users").Lists("users", (auth, _) => auth.ListUsersAsync()),
        new Command("grant-role", "Gives a user a role") { Name, Role }.Changes(
            (auth, parsed) => auth.GrantRoleAsync(UserOf(parsed), parsed.GetValue(Role)!),
            parsed => $"role {parsed.GetValue(Role)} granted to user {UserOf(parsed)}"),
        new Command("revoke-role", "Takes a role from a user") { Name, Role }.Changes(
            (auth, parsed) => auth.RevokeRoleAsync(UserOf(parsed), parsed.GetValue(Role)!),
            parsed => $"role {parsed.GetValue(Role)} revoked from user {UserOf(parsed)}"),
        new Command("default-space", "Sends a user's requests to a space unless they name one") { Name, SpaceName }
            .Changes(SetSpaceAsync, parsed => $"user {UserOf(parsed)} has the default space {parsed.GetValue(SpaceName)}"),
        new Command("space-admin", "Makes a user an administrator of a space") { Name, NamedSpace }
            .Changes(AppointAsync, parsed => $"role {SpaceRoles.AdministratorOf(parsed.GetValue(NamedSpace)!)} granted"),
    };

    private static string UserOf(ParseResult parsed) => parsed.GetValue(Name)!;

    /// <summary>The new role comes before the old one goes, so that no request reaches the cluster's default space meanwhile.</summary>
    private static async Task SetSpaceAsync(IAuthClient auth, ParseResult parsed)
    {
        var (user, space) = (UserOf(parsed), parsed.GetValue(SpaceName)!);
        var role = SpaceRoles.DefaultSpacePrefix + SpaceScope.Checked(space);
        var earlier = (await auth.GetRolesAsync(user)).Where(held => SpaceRoles.NamesDefaultSpace(held) && held != role).ToList();
        if (space != Space.Default)
        {
            await GrantNewRoleAsync(auth, user, role);
        }

        foreach (var held in earlier)
        {
            await auth.RevokeRoleAsync(user, held);
        }
    }

    private static Task AppointAsync(IAuthClient auth, ParseResult parsed)
    {
        var space = SpaceScope.Checked(parsed.GetValue(NamedSpace)!);
        return space == Space.Default
            ? throw new FormatException("only root administers the default space, because it holds the users")
            : GrantNewRoleAsync(auth, UserOf(parsed), SpaceRoles.AdministratorOf(space));
    }

    private static async Task GrantNewRoleAsync(IAuthClient auth, string user, string role)
    {
        await ((await auth.ListRolesAsync()).Contains(role) ? Task.CompletedTask : auth.AddRoleAsync(role));
        await auth.GrantRoleAsync(user, role);
    }

    private static async Task AddAsync(IAuthClient auth, ParseResult parsed)
    {
        var name = NewPassword.NameAlone(UserOf(parsed));
        var (file, hasNone) = (parsed.GetValue(PasswordFile), parsed.GetValue(NoPassword));
        if (hasNone && file is not null)
        {
            throw new FormatException("give either --no-password or --new-password-file");
        }

        var roles = parsed.GetValue(Roles) ?? [];
        if (roles.Length > 0 && roles.Except([.. await auth.ListRolesAsync(), Core.Auth.AuthState.Root]).FirstOrDefault() is { } missing)
        {
            throw new FormatException($"there is no role '{missing}'");
        }

        await auth.AddUserAsync(name, hasNone ? null : NewPassword.Read(name, file));
        foreach (var role in roles)
        {
            await auth.GrantRoleAsync(name, role);
        }
    }

    private static async Task PasswdAsync(IAuthClient auth, ParseResult parsed)
    {
        var name = NewPassword.NameAlone(UserOf(parsed));
        await auth.ChangePasswordAsync(name, NewPassword.Read(name, parsed.GetValue(PasswordFile)));
    }
}
