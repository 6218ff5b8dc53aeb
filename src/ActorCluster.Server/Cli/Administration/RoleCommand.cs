using System.CommandLine;
using System.Text;
using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Core.Kv;
using ActorCluster.Server.Cli.Events;

namespace ActorCluster.Server.Cli.Administration;

/// <summary><c>actorcluster role add|delete|get|list|grant|grant-permission|revoke-permission</c>.</summary>
internal static class RoleCommand
{
    private static readonly Argument<string> Name = new("name") { Description = "The role" };
    private static readonly Argument<string> Kind =
        new Argument<string>("access") { Description = "What the role may do" }.AcceptOnlyFromAmong("read", "write", "readwrite");

    private static readonly Argument<string> Key = new("key")
    {
        Description = "A key, or +topics/TOPIC, +groups/TOPIC/GROUP, +sagas/DEFINITION, +registers/KEY, +shared/NAME, +queries",
    };

    private static readonly Argument<string?> End = EventOptions.OptionalArgument("end", "The first key after the range");
    private static readonly Argument<string> Source = new("file") { Description = "The permissions, one on a line; - is standard input" };
    private static readonly Option<bool> Prefix = new("--prefix") { Description = "All that begin with the key" };
    private static readonly Option<bool> FromKey = new("--from-key") { Description = "The key and all after it" };

    public static Command Create() => new("role", "Shows and changes roles and their permissions")
    {
        new Command("add", "Adds a role without permissions") { Name }
            .Changes((auth, parsed) => auth.AddRoleAsync(parsed.GetValue(Name)!), parsed => $"role {parsed.GetValue(Name)} added"),
        new Command("delete", "Deletes a role, and takes it from its users") { Name }
            .Changes((auth, parsed) => auth.DeleteRoleAsync(parsed.GetValue(Name)!), parsed => $"role {parsed.GetValue(Name)} deleted"),
        new Command("get", "Lists a role's permissions") { Name }.Shows(async (auth, parsed) =>
        {
            var held = await auth.GetPermissionsAsync(parsed.GetValue(Name)!);
            var permissions = held.Select(
                one => new { access = Word(one), key = one.Key.ToString(), end = one.End.ToString() });
            return new Printout(new { permissions }, held.Select(one => $"{Word(one)} {Shown(one.Key, one.End)}"));
        }),
        new Command("list", "Lists the roles").Lists("roles", (auth, _) => auth.ListRolesAsync()),
        new Command("grant", "Grants the permissions that a service has printed, and adds the role if it is missing") { Name, Source }
            .Shows(GrantAllAsync),
        new Command("grant-permission", "Lets a role read or write") { Name, Kind, Key, End, Prefix, FromKey }.Shows(GrantAsync),
        new Command("revoke-permission", "Revokes the permission for exactly this range") { Name, Key, End, Prefix, FromKey }
            .Shows(RevokeAsync),
    };

    private static async Task<Printout> GrantAsync(IAuthClient auth, ParseResult parsed)
    {
        var (role, keys) = (parsed.GetValue(Name)!, RangeOf(parsed));
        var permission = new RolePermission(Enum.Parse<PermittedAccess>(parsed.GetValue(Kind)!, ignoreCase: true), keys.Key, keys.End);
        await auth.GrantPermissionAsync(role, permission);
        return Printout.Done($"granted to role {role}: {Word(permission)} {Shown(keys.Key, keys.End)}");
    }

    /// <summary>It takes nothing away, because the running build may still need it.</summary>
    private static async Task<Printout> GrantAllAsync(IAuthClient auth, ParseResult parsed)
    {
        var (role, wanted) = (parsed.GetValue(Name)!, PermissionFile.Read(parsed.GetValue(Source)!));
        if (!(await auth.ListRolesAsync()).Contains(role))
        {
            await auth.AddRoleAsync(role);
        }

        var held = await auth.GetPermissionsAsync(role);
        List<string> granted = [];
        foreach (var same in wanted.GroupBy(each => Shown(each.Key, each.End)))
        {
            var accesses = same.Concat(held.Where(each => Shown(each.Key, each.End) == same.Key)).Select(each => each.Access).Distinct();
            var permission = accesses.Count() == 1 ? same.First() : same.First() with { Access = PermittedAccess.ReadWrite };
            await auth.GrantPermissionAsync(role, permission);
            granted.Add($"{Word(permission)} {same.Key}");
        }

        return new Printout(new { granted }, granted.Select(line => $"granted to role {role}: {line}"));
    }

    private static async Task<Printout> RevokeAsync(IAuthClient auth, ParseResult parsed)
    {
        var (role, keys) = (parsed.GetValue(Name)!, RangeOf(parsed));
        await auth.RevokePermissionAsync(role, keys.Key, keys.End);
        return Printout.Done($"revoked from role {role}: {Shown(keys.Key, keys.End)}");
    }

    private static KeyRange RangeOf(ParseResult parsed)
    {
        var key = Encoding.UTF8.GetBytes(parsed.GetValue(Key)!);
        var keys = (parsed.GetValue(End), parsed.GetValue(Prefix), parsed.GetValue(FromKey)) switch
        {
            (var end, false, false) => new KeyRange(key, Encoding.UTF8.GetBytes(end ?? "")),
            (null, true, false) => KeyRange.Prefix(key),
            (null, false, true) => key.Length == 0 ? KeyRange.Prefix(key) : KeyRange.From(key),
            _ => throw new FormatException("give only one of an end, --prefix and --from-key"),
        };
        return !keys.Key.IsEmpty && keys.Contains(keys.Key.Span)
            ? keys
            : throw new FormatException("the range is empty: give a key that stands before the end, or \"\" --prefix for all keys");
    }

    private static string Word(RolePermission permission) => permission.Access.ToString().ToLowerInvariant();

    /// <summary>A range as a command line names it.</summary>
    private static string Shown(Bytes first, Bytes end)
    {
        var keys = new KeyRange(first.Memory, end.Memory);
        var key = keys.Key.Span is [] or [0] ? "\"\"" : first.ToString();
        return keys.IsSingle ? key
            : keys.IsOpenEnded ? $"{key} --from-key"
            : KeyRange.Prefix(keys.Key).End.Span.SequenceEqual(keys.End.Span) ? $"{key} --prefix"
            : $"{key} {end}";
    }
}
