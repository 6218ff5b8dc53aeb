using System.Text;
using ActorCluster.Access;
using ActorCluster.Auth;
using ActorCluster.Auth.Wire;
using ActorCluster.Client;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Kv;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Serving;
using Google.Protobuf;
using static ActorCluster.Auth.Wire.ChangeAuth.Types;

namespace ActorCluster.MultiNode.Tests.Access;

/// <summary>Sets up users from within a node's process. All have the same password, and a role of their own name.</summary>
internal static class TestUsers
{
    public const string Password = "pä:ss word";

    private static readonly ByteString Hash = ByteString.CopyFromUtf8(BCrypt.Net.BCrypt.HashPassword(Password, 4));

    /// <summary>Reads "read a" or "readwrite a/*".</summary>
    public static KeyPermission Permission(string text)
    {
        var (access, key) = (Enum.Parse<KeyAccess>(text.Split(' ')[0], true), Encoding.UTF8.GetBytes(text.Split(' ')[1].TrimEnd('*')));
        return new KeyPermission(access, text.EndsWith('*') ? KeyRange.Prefix(key) : KeyRange.Single(key));
    }

    public static ActorClusterClient ClientOf(string endpoint, string? user) => new(new ActorClusterClientOptions
    {
        Endpoints = endpoint,
        User = user,
        Password = user is null ? null : Password,
        RetryFor = TimeSpan.Zero,
    });

    public static async Task EnableAuthAsync(this ClusterNode node)
    {
        if (!node.Replica.View.Auth.Current.State.Users.ContainsKey("root"))
        {
            await node.AddUserAsync("root");
        }

        await node.ChangeAsync(new() { Kind = Kind.Enable, TokenKey = ByteString.CopyFromUtf8(Guid.NewGuid().ToString("N")) });
    }

    /// <returns>The user's name.</returns>
    public static async Task<string> AddUserAsync(this ClusterNode node, string? name, params IEnumerable<KeyPermission> permissions)
    {
        name ??= Guid.NewGuid().ToString("N");
        await Task.WhenAll(
            node.ChangeAsync(new() { Kind = Kind.AddUser, User = name, PasswordHash = Hash }),
            node.ChangeAsync(new() { Kind = Kind.AddRole, Role = name }));
        await Task.WhenAll(permissions
            .Select(one => new ChangeAuth { Kind = Kind.GrantPermission, Role = name, Permission = AuthTranslation.ToWire(one) })
            .Append(new ChangeAuth { Kind = Kind.GrantRole, User = name, Role = name })
            .Select(node.ChangeAsync));
        return name;
    }

    public static string TokenOf(this ClusterNode node, string user) =>
        node.Replica.Gate.Tokens.Issue(Login.Of(user, node.Replica.View.Auth.Current.State)!);

    public static async Task ChangeAsync(this ClusterNode node, ChangeAuth change) =>
        (await node.ExecuteAsync(CommandBytes.Of(new Operation { Auth = change }), default)).EnsureSuccess();
}
