using Akka.Configuration;

namespace ActorCluster.Hocon;

/// <summary>
/// Reads settings as people write them, for <see cref="ClusterNode"/> and for any other actor system: HOCON with includes, substitutions
/// and environment variables, all resolved. <c>src/docs/reference/configuration.md</c> describes the syntax.
/// </summary>
/// <example><code>var settings = HoconFile.Load("node.conf");</code></example>
public static class HoconFile
{
    /// <summary>Reads a file. What it includes is relative to the file that has the include.</summary>
    /// <exception cref="ConfigurationException">The file, or one that it includes, cannot be read or understood; the message names file,
    /// line, column and the fix.</exception>
    public static Config Load(string path) => Resolve(() => HoconFiles.Read(path));

    /// <summary>Reads a text. It can include files by their full paths only.</summary>
    /// <exception cref="ConfigurationException">The text, or a file that it includes, cannot be understood; the message names line, column
    /// and the fix.</exception>
    public static Config Parse(string text) => Resolve(() => HoconText.Check(new HoconSource(null, text)));

    private static Config Resolve(Func<HoconSource> read)
    {
        try
        {
            return ConfigurationFactory.ParseString(HoconWriter.Write(HoconReader.Read(read())));
        }
        catch (HoconException e)
        {
            throw new ConfigurationException(e.Message, e);
        }
    }
}
