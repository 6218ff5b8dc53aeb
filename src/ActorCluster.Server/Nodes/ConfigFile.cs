using ActorCluster.Hocon;
using Akka.Configuration;

namespace ActorCluster.Server.Nodes;

/// <summary>HOCON files with their includes.</summary>
internal static class ConfigFile
{
    /// <summary>Reads a file; includes in it are relative to the file that they stand in.</summary>
    /// <exception cref="ConfigurationException">It cannot be read or parsed; says where.</exception>
    public static Config Load(string path) => HoconFile.Load(path);

    /// <summary>A text in quotes, as it stands in such a file.</summary>
    internal static string Quote(string text) => HoconWriter.Quote(text);
}
