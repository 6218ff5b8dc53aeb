using System.Data.Common;
using System.Globalization;
using System.Text.Json;
using Microsoft.Extensions.Configuration;

namespace ActorCluster.Client.Hosting;

/// <summary>Collects a client's settings from connection strings and configuration sections. Later values replace earlier ones.</summary>
internal sealed class ClientConfiguration
{
    private const string ConnectionName = "ActorCluster";

    /// <summary>Not under "ActorCluster", where an embedded node would refuse these keys as unknown.</summary>
    private const string Section = "ActorClusterClient";

    private static readonly string[] Names =
        ["Endpoints", "RetryFor", "CaFile", "CertFile", "KeyFile", "User", "Password", "Space", "TokenFile", "FollowLeader"];

    private readonly Dictionary<string, string?> _values = new(StringComparer.OrdinalIgnoreCase);

    public bool HasEndpoints => _values.ContainsKey("Endpoints");

    public string? Space => _values.GetValueOrDefault("Space");

    public static ClientConfiguration OfHost(IConfiguration? host) =>
        new ClientConfiguration().Add(host?.GetConnectionString(ConnectionName)).Add(host?.GetSection(Section));

    /// <exception cref="FormatException">It is neither a list of endpoints nor a list of NAME=VALUE.</exception>
    public ClientConfiguration Add(string? connectionString)
    {
        if (string.IsNullOrWhiteSpace(connectionString))
        {
            return this;
        }

        try
        {
            var beginsWithName = connectionString.Split(';')[0].Contains('=');
            var pairs = new DbConnectionStringBuilder { ConnectionString = (beginsWithName ? "" : "Endpoints=") + connectionString };
            foreach (string name in pairs.Keys)
            {
                _values[name] = (string)pairs[name];
            }

            return this;
        }
        catch (ArgumentException cause)
        {
            throw new FormatException("the connection string is invalid: write Endpoints=host:port,host:port;NAME=VALUE", cause);
        }
    }

    public ClientConfiguration Add(IConfigurationSection? section)
    {
        Add(section?.Value);
        foreach (var setting in section?.GetChildren() ?? [])
        {
            var value = setting.Value is { Length: > 0 } one ? one : string.Join(',', setting.GetChildren().Select(item => item.Value));
            if (value.Length > 0)
            {
                _values[setting.Key] = value;
            }
        }

        return this;
    }

    /// <exception cref="FormatException">A setting is unknown, missing or invalid. A misspelt CaFile must not turn TLS off.</exception>
    public ActorClusterClientOptions ToOptions(JsonSerializerOptions? json, string? defaultSpace = null)
    {
        if (_values.Keys.Except(Names, StringComparer.OrdinalIgnoreCase).ToList() is [_, ..] unknown)
        {
            throw new FormatException($"unknown client settings: {string.Join(", ", unknown)}; known are {string.Join(", ", Names)}");
        }

        return new ActorClusterClientOptions
        {
            Endpoints = _values.GetValueOrDefault("Endpoints") ?? throw new FormatException(
                $"the client has no endpoints: pass them to AddActorClusterClient, or set ConnectionStrings:{ConnectionName}"),
            RetryFor = _values.GetValueOrDefault("RetryFor") is { } time ? ParseTime("RetryFor", time) : null,
            FollowLeader = _values.GetValueOrDefault("FollowLeader") is not { } follows || ParseFollowLeader(follows),
            CaFile = _values.GetValueOrDefault("CaFile"),
            CertFile = _values.GetValueOrDefault("CertFile"),
            KeyFile = _values.GetValueOrDefault("KeyFile"),
            User = _values.GetValueOrDefault("User"),
            Password = _values.GetValueOrDefault("Password"),
            TokenFile = _values.GetValueOrDefault("TokenFile"),
            Space = Space ?? defaultSpace,
            Json = json,
        };
    }

    /// <summary>.NET alone would read "30" as thirty days.</summary>
    public static TimeSpan ParseTime(string name, string text) =>
        text.Split(':').Length == 3 && TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out var time)
            ? time
            : throw new FormatException($"{name} is '{text}'; write it as hours:minutes:seconds, such as 00:00:30");

    private static bool ParseFollowLeader(string text) =>
        bool.TryParse(text, out var follows) ? follows : throw new FormatException($"FollowLeader is '{text}'; write true or false");
}
