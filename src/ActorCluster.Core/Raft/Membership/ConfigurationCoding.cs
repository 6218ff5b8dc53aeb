using System.Buffers.Binary;
using System.Text;

namespace ActorCluster.Core.Raft.Membership;

/// <summary>
/// Encodes a configuration for the log. Integers are big-endian, and each string is preceded by its length in two bytes.
/// <para>
/// Version 1, which is no longer written: a version byte, then each voter's name.
/// </para>
/// <para>
/// Version 2: a version byte, then one record for each member. A record holds the total length of its fields (2 bytes), the member's flags
/// (1 byte), its ID (8 bytes) and its data ID (16 bytes), then its name and its remoting, client and HTTP addresses.
/// </para>
/// </summary>
internal static class ConfigurationCoding
{
    private const byte Version = 2;
    private const int FixedBytes = 1 + 8 + 16;

    [Flags]
    private enum MemberFlags : byte
    {
        Voter = 1,
        Outgoing = 2,
        Learner = 4,
        ToVote = 8,
    }

    public static ReadOnlyMemory<byte> Encode(Configuration configuration)
    {
        var bytes = new List<byte> { Version };
        foreach (var member in configuration.Members)
        {
            Write(bytes, member, FlagsOf(configuration, member.Name));
        }

        return bytes.ToArray();
    }

    /// <exception cref="FormatException">The bytes are not a valid configuration in a known format version.</exception>
    public static Configuration Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length == 0)
        {
            throw new FormatException("a configuration without any byte");
        }

        try
        {
            return bytes[0] switch
            {
                1 => DecodeNames(bytes[1..]),
                Version => DecodeMembers(bytes[1..]),
                var version => throw new FormatException($"a configuration of version {version}; versions 1 and {Version} are known here"),
            };
        }
        catch (ArgumentException cause)
        {
            // The constructor refuses a repeated name or ID. Readers of files and messages recognize damage by FormatException alone.
            throw new FormatException($"a configuration is invalid: {cause.Message}", cause);
        }
    }

    private static MemberFlags FlagsOf(Configuration configuration, NodeId name) =>
        (configuration.Voters.Contains(name) ? MemberFlags.Voter : 0)
        | (configuration.Outgoing.Contains(name) ? MemberFlags.Outgoing : 0)
        | (configuration.Learners.Contains(name) ? MemberFlags.Learner : 0)
        | (configuration.Find(name)!.IsToVote ? MemberFlags.ToVote : 0);

    private static void Write(List<byte> bytes, MemberInfo member, MemberFlags flags)
    {
        byte[][] texts = [.. new[] { member.Name.Name, member.Remoting, member.Client, member.Http }.Select(Encoding.UTF8.GetBytes)];
        Span<byte> head = stackalloc byte[2 + FixedBytes];
        BinaryPrimitives.WriteUInt16BigEndian(head, checked((ushort)(FixedBytes + texts.Sum(text => 2 + text.Length))));
        head[2] = (byte)flags;
        BinaryPrimitives.WriteUInt64BigEndian(head[3..], member.Id);
        member.DataId.TryWriteBytes(head[11..], bigEndian: true, out _);
        bytes.AddRange(head);
        foreach (var text in texts)
        {
            bytes.AddRange([(byte)(text.Length >> 8), (byte)text.Length]);
            bytes.AddRange(text);
        }
    }

    private static Configuration DecodeNames(ReadOnlySpan<byte> rest)
    {
        var names = new List<NodeId>();
        while (rest.Length > 0)
        {
            names.Add(new NodeId(ReadText(ref rest)));
        }

        return new Configuration(names);
    }

    private static Configuration DecodeMembers(ReadOnlySpan<byte> rest)
    {
        List<MemberInfo> voters = [], outgoing = [], learners = [];
        while (rest.Length > 0)
        {
            var fields = ReadBlock(ref rest);
            if (fields.Length < FixedBytes)
            {
                throw new FormatException("a configuration ends within a member");
            }

            var (flags, id, dataId) =
                ((MemberFlags)fields[0], BinaryPrimitives.ReadUInt64BigEndian(fields[1..]), new Guid(fields.Slice(9, 16), bigEndian: true));
            fields = fields[FixedBytes..];
            var member = new MemberInfo(
                new NodeId(ReadText(ref fields)),
                id,
                ReadText(ref fields),
                ReadText(ref fields),
                ReadText(ref fields),
                dataId,
                flags.HasFlag(MemberFlags.ToVote));
            if (fields.Length > 0
                || (flags & ~MemberFlags.ToVote) == 0
                || flags > (MemberFlags.Voter | MemberFlags.Outgoing | MemberFlags.Learner | MemberFlags.ToVote))
            {
                throw new FormatException($"a configuration says more of {member.Name} than is known here");
            }

            if (flags.HasFlag(MemberFlags.Voter))
            {
                voters.Add(member);
            }

            if (flags.HasFlag(MemberFlags.Outgoing))
            {
                outgoing.Add(member);
            }

            if (flags.HasFlag(MemberFlags.Learner))
            {
                learners.Add(member);
            }
        }

        return new Configuration(voters, outgoing, learners);
    }

    private static string ReadText(ref ReadOnlySpan<byte> rest) => Encoding.UTF8.GetString(ReadBlock(ref rest));

    private static ReadOnlySpan<byte> ReadBlock(ref ReadOnlySpan<byte> rest)
    {
        if (rest.Length < 2)
        {
            throw new FormatException("a configuration ends within a length");
        }

        var length = BinaryPrimitives.ReadUInt16BigEndian(rest);
        if (rest.Length < 2 + length)
        {
            throw new FormatException("a configuration ends within a text");
        }

        var block = rest.Slice(2, length);
        rest = rest[(2 + length)..];
        return block;
    }
}
