// The parts of .NET 9 that this library uses and .NET 8 lacks. No other file depends on the target framework.
#if NET8_0
global using Lock = object;
using System.Buffers.Binary;
using System.Security.Cryptography.X509Certificates;

namespace ActorCluster.Client
{
    internal static class Net8
    {
        public static bool StartsWith(this ReadOnlySpan<char> text, char first) => !text.IsEmpty && text[0] == first;

        extension(Guid)
        {
            /// <summary>A random UUID with its first 48 bits replaced by the time (RFC 9562, section 5.7).</summary>
            public static Guid CreateVersion7()
            {
                var bytes = Guid.NewGuid().ToByteArray(bigEndian: true);
                var random = BinaryPrimitives.ReadInt64BigEndian(bytes) & 0x0FFF;
                BinaryPrimitives.WriteInt64BigEndian(bytes, (DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() << 16) | 0x7000 | random);
                return new Guid(bytes, bigEndian: true);
            }
        }
    }

    internal static class X509CertificateLoader
    {
        public static X509Certificate2 LoadPkcs12(byte[] data, string? password) => new(data, password);
    }
}

namespace System.Runtime.CompilerServices
{
    [AttributeUsage(AttributeTargets.Method | AttributeTargets.Constructor | AttributeTargets.Property, Inherited = false)]
    internal sealed class OverloadResolutionPriorityAttribute(int priority) : Attribute
    {
        public int Priority => priority;
    }
}
#endif
