using System.Security.Cryptography;
using ActorCluster.Access;
using ActorCluster.Auth;
using ActorCluster.Server.Cli.Administration;
using ActorCluster.Settings;

namespace ActorCluster.Server.Cli.Security;

/// <summary>The password of a cluster's first root: the operator's, or else a random one that is shown once.</summary>
internal sealed class RootLogin
{
    private readonly string? _generated;
    private readonly byte[] _hash;

    private RootLogin(string? generated, byte[] hash)
    {
        _generated = generated;
        _hash = hash;
    }

    /// <param name="settings">Null for the defaults.</param>
    /// <param name="cancellation">Gives up.</param>
    public static async Task<RootLogin> ChooseAsync(NodeSettings? settings, CancellationToken cancellation)
    {
        var given = Environment.GetEnvironmentVariable(UserCommand.Variable) is { Length: > 0 } text ? text : null;
        var password = given ?? RandomNumberGenerator.GetHexString(32, lowercase: true);
        var cost = settings?.Auth.BcryptCost ?? NodeSettingsReader.Reference().GetInt("actorcluster.auth.bcrypt-cost");
        return new(given is null ? password : null, await new Passwords(cost).HashAsync(password, hashed: "", cancellation));
    }

    /// <returns>The line for the operator.</returns>
    public string SaveIn(string dataDirectory)
    {
        FirstLogin.Save(dataDirectory, _hash);
        return _generated is null
            ? $"The password of root is that in ${UserCommand.Variable}."
            : $"The password of root is shown only now: {_generated}";
    }
}
