using System.Buffers.Text;
using System.Text;
using ActorCluster.Client.Wire;
using Bcrypt = BCrypt.Net.BCrypt;

namespace ActorCluster.Access;

/// <summary>Hashes passwords with bcrypt, the form in which etcd's clients may send them too.</summary>
/// <param name="cost">The binary logarithm of bcrypt's rounds.</param>
internal sealed class Passwords(int cost)
{
    /// <summary>bcrypt would ignore further bytes.</summary>
    private const int MaxBytes = 72;

    // Hashing gets half of the processors at most, and no thread of the pool: a flood of logins must not delay heartbeats.
    private readonly SemaphoreSlim _slots = new(Math.Max(1, Environment.ProcessorCount / 2));

    /// <param name="password">The password itself.</param>
    /// <param name="hashed">If the password is empty, this may be its hash in base64.</param>
    /// <param name="cancellation">Gives up waiting.</param>
    /// <exception cref="GrpcException">The password is too long, or the hash is none.</exception>
    public async Task<byte[]> HashAsync(string password, string hashed, CancellationToken cancellation)
    {
        if (password.Length == 0 && hashed.Length > 0)
        {
            return Base64.IsValid(hashed) && Convert.FromBase64String(hashed) is var hash && BcryptHash.IsSupported(hash)
                ? hash
                : throw new GrpcException(GrpcStatusCode.InvalidArgument, "hashedPassword must be base64 of a bcrypt hash of cost 4 to 16");
        }

        return Encoding.UTF8.GetByteCount(password) <= MaxBytes
            ? Encoding.ASCII.GetBytes(await ThrottleAsync(() => Bcrypt.HashPassword(password, cost), cancellation))
            : throw new GrpcException(GrpcStatusCode.InvalidArgument, $"bcrypt: password length exceeds {MaxBytes} bytes");
    }

    /// <summary>Whether a password has this hash. To be called through <see cref="ThrottleAsync"/>.</summary>
    public bool Matches(string password, ReadOnlySpan<byte> hash)
    {
        if (BcryptHash.IsSupported(hash) && Encoding.UTF8.GetByteCount(password) <= MaxBytes)
        {
            return Bcrypt.Verify(password, Encoding.ASCII.GetString(hash));
        }

        // Takes as long as a comparison, so that the time does not tell which users exist.
        Bcrypt.HashPassword("none", cost);
        return false;
    }

    public async Task<T> ThrottleAsync<T>(Func<T> work, CancellationToken cancellation)
    {
        await _slots.WaitAsync(cancellation);
        try
        {
            return await Task.Factory.StartNew(work, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
        finally
        {
            _slots.Release();
        }
    }
}
