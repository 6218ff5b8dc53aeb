using ActorCluster.Core.Records;

namespace ActorCluster.Core.Raft;

/// <summary>Encodes a bootstrap message as a number for its kind, followed by its fields in order.</summary>
internal static class BootstrapCoding
{
    private enum Kind : byte
    {
        Greeting = 1,
        Founded = 2,
    }

    /// <summary>Writes a message in the current format.</summary>
    public static void Write(ref CompactWriter writer, BootstrapMessage message)
    {
        switch (message)
        {
            case BootstrapMessage.Greeting greeting:
                // The sender is encoded as it will appear in the configuration.
                writer.Octet((byte)Kind.Greeting);
                writer.Bytes(new Configuration([greeting.Self]).Encode().Span);
                writer.List(greeting.Founders, static (ref to, founder) => to.Text(founder.Name));
                if (greeting.Backup.Length > 0)
                {
                    // Earlier releases stop reading before this field.
                    writer.Text(greeting.Backup);
                }

                break;
            case BootstrapMessage.Founded founded:
                writer.Octet((byte)Kind.Founded);
                writer.Text(founded.From.Name);
                MemberIdentityCoding.Write(ref writer, founded.ClusterId);
                writer.Bytes(founded.Configuration.Encode().Span);
                writer.Flag(founded.IsFirst);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(message), message, "a message that no founder knows");
        }
    }

    /// <summary>Reads a message that <see cref="Write"/> wrote. No other data may follow the message.</summary>
    /// <exception cref="FormatException">The bytes are not a message that this version knows.</exception>
    public static BootstrapMessage Read(ref CompactReader reader)
    {
        switch ((Kind)reader.Octet())
        {
            case Kind.Greeting:
                var self = Configuration.Decode(reader.Bytes().Span).Members;
                var founders = reader.List(static (ref from) => new NodeId(from.Text()));
                return self.Count == 1
                    ? new BootstrapMessage.Greeting(self[0], founders) { Backup = reader.IsAtEnd ? "" : reader.Text() }
                    : throw new FormatException($"a greeting of {self.Count} members");
            case Kind.Founded:
                return new BootstrapMessage.Founded(
                    new NodeId(reader.Text()),
                    MemberIdentityCoding.ReadId(ref reader),
                    Configuration.Decode(reader.Bytes().Span),
                    reader.Flag());
            case var kind:
                throw new FormatException($"no founder knows a message {kind}");
        }
    }
}
